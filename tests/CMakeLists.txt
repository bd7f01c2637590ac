# Tests run through ctest, by label: unit, sim, integration, compat, fault, bench, fuzz. How long one may take is in the
# presets and not here, so that tools/test --long can ask for more.
find_package(Catch2 3 REQUIRED)

# What must be built before tests of a kind can run, as tools/test asks for it: not every build needs everything.
foreach(kind unit sim fuzz script)
  add_custom_target(${kind}_tests)
endforeach()
add_custom_target(benchmarks)
add_dependencies(script_tests gabion gabion-sync)

# Scripts that only tools/test --full runs, as they are slow or need toolchains that Debian does not have. So do all scripts with
# ".cluster" in their name, except the central ones.
set(slow_scripts fault.restore_faults integration.restore_scopes fault.recorded_drives_more fault.released_sync
  fault.backup_kills integration.containers integration.lintian integration.monitoring integration.active_directory integration.previews_more web.gallery_more
  compat.aws-sdk-go compat.minio-go compat.aws-sdk-java compat.aws-sdk-rust integration.hashicorp_vault
  web.upgrade web.operator_pages_more web.hostile_files_firefox web.family_firefox
  integration.events_kafka integration.events_nats integration.events_amqp integration.events_expired
  compat.mc compat.terraform compat.pyarrow compat.deltalake compat.hadoop-s3a compat.pgbackrest compat.docker-registry
  web.edges web.remote_class integration.edge_cache_more
  integration.import_minio integration.replication_minio compat.keystone web.files_more web.everyday_more
  compat.iam fault.aged_store web.uploads web.tenant
  integration.tiering_events integration.tiering_peers integration.restore_lost
  integration.sync_on_demand integration.sync_on_demand_events integration.sync_on_demand_programs integration.sync_on_demand_tray
  integration.sync_on_demand_keeping
  integration.sync_windows integration.sync_windows_desktop
  fault.on_demand_power_cuts
  fault.index_upgrade fault.link_upgrade integration.haproxy integration.install compat.s3cmd compat.duplicity compat.s3fs
  integration.sync_programs)
set(central_cluster_scripts fault.cluster_faults fault.cluster_linear integration.cluster_from_one fault.disk_model
  fault.nodes_put_back fault.outage fault.survival)

# Tests that take 20 s or more, the longest first. They start in this order, so that none of them runs alone at the end.
set(long_tests raft_sim cluster_sim_test data_test metadata_test metadata_sim
  fault.syscall_sweep fault.aged_store fault.power_cuts compat.iam fault.startup_errors fault.recorded_drives compat.aws-cli
  fault.metadata_copy
  fault.remedies fault.metadata_drive_full fault.bit_flips integration.keys integration.revoked_backups integration.acme fault.block_states
  integration.service_manager integration.master_key fault.released_interface compat.restic fault.failed_sync
  integration.sync_safety integration.sync_random integration.access_model integration.backup_repair)

# ctest starts the tests with the highest COST first. For other tests that is the number of seconds of their last run.
function(gabion_start_order name)
  set(order ${central_cluster_scripts} ${long_tests})
  list(FIND order ${name} place)
  if(place GREATER_EQUAL 0)
    math(EXPR cost "10000 - ${place}")
    set_tests_properties(${name} PROPERTIES COST ${cost})
  endif()
endfunction()

# The sanitizers are for what is tested. In the tests themselves they would double the time of a build, and so would
# optimising the unit tests. `pch` is the target whose precompiled header is used: test_support or unit_pch.
function(gabion_test_code name pch)
  if(pch STREQUAL "unit_pch")
    target_compile_options(${name} PRIVATE -O0)
  endif()
  if(GABION_SANITIZE STREQUAL "thread")
    # Atomic operations stay instrumented. The linker may take an inline function, such as the release of a shared_ptr, from a
    # test for the whole program, and ThreadSanitizer reports races wherever it misses the synchronisation in it.
    target_compile_options(${name} PRIVATE -O0 -fno-sanitize-thread-memory-access)
  elseif(GABION_SANITIZE)
    target_compile_options(${name} PRIVATE -O0 -fno-sanitize=all -fno-sanitize=fuzzer-no-link)
  endif()
  if(GABION_PCH AND name STREQUAL pch)
    target_precompile_headers(${name} PRIVATE <tests/support/pch.h>)
  elseif(GABION_PCH)
    target_precompile_headers(${name} REUSE_FROM ${pch})
  endif()
endfunction()

add_subdirectory(support)

# One executable of Catch2 cases, which is one ctest test with the label.
function(gabion_test name label)
  cmake_parse_arguments(ARG "" "" "SOURCES;LINK" ${ARGN})
  gabion_translation_units(units ${name} ${ARG_SOURCES})
  add_executable(${name} ${units})
  add_dependencies(${label}_tests ${name})
  target_link_libraries(${name} PRIVATE test_support ${ARG_LINK} Catch2::Catch2WithMain)
  if(label STREQUAL "unit")
    gabion_test_code(${name} unit_pch)
  else()
    gabion_test_code(${name} test_support)
  endif()
  add_test(NAME ${name} COMMAND ${name} --order decl WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
  set_tests_properties(${name} PROPERTIES LABELS ${label})
  gabion_start_order(${name})
endfunction()

# A libFuzzer target in one source file, with its corpus in corpus/<name>. With GABION_FUZZ it is a program of its own, and ctest
# searches for a while. In the other build with AddressSanitizer all targets share the program fuzz_replay, which replays the corpus.
function(gabion_fuzz name)
  cmake_parse_arguments(ARG "" "SOURCES" "LINK" ${ARGN})
  if(ARG_UNPARSED_ARGUMENTS)
    message(FATAL_ERROR "the fuzz target ${name} must be one source file")
  elseif(NOT GABION_SANITIZE MATCHES "address")
    return()
  endif()
  set(corpus ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${name})
  file(GLOB inputs CONFIGURE_DEPENDS ${corpus}/*)
  if(NOT inputs)
    message(FATAL_ERROR "${corpus} has no inputs")
  endif()
  set(options -rss_limit_mb=2048 -verbosity=0)
  if(GABION_FUZZ)
    gabion_fuzz_program(${name} SOURCES ${ARG_SOURCES} LINK ${ARG_LINK})
    file(MAKE_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/${name}_corpus)
    add_test(NAME ${name} COMMAND ${name} ${options} -max_total_time=30 ${CMAKE_CURRENT_BINARY_DIR}/${name}_corpus ${corpus})
  else()
    file(RELATIVE_PATH source ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR}/${ARG_SOURCES})
    set_property(GLOBAL APPEND PROPERTY gabion_fuzz_sources ${source})
    set_property(GLOBAL APPEND PROPERTY gabion_fuzz_libraries ${ARG_LINK})
    add_test(NAME ${name} COMMAND fuzz_replay ${options} ${inputs})
    set_tests_properties(${name} PROPERTIES ENVIRONMENT GABION_FUZZ_TARGET=${source})
  endif()
  set_tests_properties(${name} PROPERTIES LABELS fuzz)
endfunction()

function(gabion_fuzz_program name)
  cmake_parse_arguments(ARG "" "" "SOURCES;LINK" ${ARGN})
  add_executable(${name} ${ARG_SOURCES})
  add_dependencies(fuzz_tests ${name})
  target_link_libraries(${name} PRIVATE ${ARG_LINK})
  gabion_use_pch(${name})
  target_link_options(${name} PRIVATE -fsanitize=fuzzer)
endfunction()

# A program that prints figures: run by hand, so that no test depends on the machine.
function(gabion_bench name)
  cmake_parse_arguments(ARG "" "" "SOURCES;LINK" ${ARGN})
  add_executable(${name} ${ARG_SOURCES})
  add_dependencies(benchmarks ${name})
  target_link_libraries(${name} PRIVATE test_support ${ARG_LINK})
  if(GABION_JEMALLOC)
    target_link_libraries(${name} PRIVATE PkgConfig::jemalloc)
  endif()
  gabion_use_pch(${name})
endfunction()

# A Python script that drives the real binary; 77 is a skip, which support/outcome.py allows for a few reasons only.
# Always the system's python3, whose packages tools/setup installs.
function(gabion_script_test name label script)
  add_test(NAME ${name} COMMAND /usr/bin/python3 ${script} ${ARGN})
  set_tests_properties(${name} PROPERTIES LABELS ${label} SKIP_RETURN_CODE 77
    ENVIRONMENT "GABION=$<TARGET_FILE:gabion>;GABION_TEST=${name};GABION_TOOLS=${CMAKE_BINARY_DIR};PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/support;PYTHONDONTWRITEBYTECODE=1")
  gabion_start_order(${name})
  if(name IN_LIST central_cluster_scripts)  # one cluster at a time, in place of two other scripts
    set_tests_properties(${name} PROPERTIES RESOURCE_LOCK cluster PROCESSORS 2)
  elseif(name MATCHES "\\.cluster")  # six processes want the machine for themselves
    set_tests_properties(${name} PROPERTIES RUN_SERIAL TRUE)
  endif()
  if(name IN_LIST slow_scripts OR (name MATCHES "\\.cluster" AND NOT name IN_LIST central_cluster_scripts))
    set_property(TEST ${name} APPEND PROPERTY LABELS full)
  endif()
endfunction()

foreach(folder unit sim fuzz integration web compat fault bench)
  file(GLOB parts RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS ${folder}/*/CMakeLists.txt ${folder}/CMakeLists.txt)
  foreach(part ${parts})
    get_filename_component(dir ${part} DIRECTORY)
    add_subdirectory(${dir})
  endforeach()
endforeach()
if(CMAKE_CROSSCOMPILING)
  add_subdirectory(arm64)
endif()

get_property(fuzz_sources GLOBAL PROPERTY gabion_fuzz_sources)
get_property(fuzz_libraries GLOBAL PROPERTY gabion_fuzz_libraries)
if(fuzz_sources)
  set(unit ${CMAKE_CURRENT_BINARY_DIR}/fuzz_replay.cc)
  list(TRANSFORM fuzz_sources PREPEND ${PROJECT_SOURCE_DIR}/ OUTPUT_VARIABLE fuzz_paths)
  add_custom_command(OUTPUT ${unit} COMMAND /usr/bin/python3 tools/fuzz_unit.py ${unit} ${fuzz_sources}
    DEPENDS ${PROJECT_SOURCE_DIR}/tools/fuzz_unit.py ${fuzz_paths} WORKING_DIRECTORY ${PROJECT_SOURCE_DIR} VERBATIM)
  gabion_fuzz_program(fuzz_replay SOURCES ${unit} LINK ${fuzz_libraries})
endif()
