# Tests run through ctest. Their labels include their kind (unit, sim, fuzz, or the first word of a script's name) and their suite
# (see scripts.txt). How long one may take is in the presets and not here, so that tools/test --long can ask for more.
find_package(Catch2 3 REQUIRED)

# What must be built before tests of a kind or suite can run, as tools/test asks for it: not every build needs everything.
foreach(kind unit lower sim fuzz script quick_script quick ci)
  add_custom_target(${kind}_tests)
endforeach()
add_custom_target(benchmarks)
add_dependencies(quick_tests quick_script_tests)
add_dependencies(ci_tests script_tests)
add_dependencies(script_tests quick_script_tests)
add_custom_target(quick_script_tools)  # what those scripts need beside the programs that they test
add_dependencies(quick_script_tests quick_script_tools gabion gabion-sync)
if(TARGET gabion-sync-tray)  # its test fails if it was left out
  add_dependencies(script_tests gabion-sync-tray)
endif()

# Tests are not counted, so the compiler cache has them from the release build.
if(GABION_PROFILE STREQUAL "coverage")
  get_directory_property(options COMPILE_OPTIONS)
  list(REMOVE_ITEM options ${profile_options})
  set_directory_properties(PROPERTIES COMPILE_OPTIONS "${options}")
endif()

# The sanitizers are for what is tested. In the tests themselves they would double the time of a build.
if(GABION_SANITIZE STREQUAL "thread")
  # Atomic operations stay instrumented. The linker may take an inline function, such as the release of a shared_ptr, from a
  # test for the whole program, and ThreadSanitizer reports races wherever it misses the synchronisation in it.
  set(gabion_test_options -O0 -fno-sanitize-thread-memory-access)
elseif(GABION_SANITIZE)
  set(gabion_test_options -O0 -fno-sanitize=all -fno-sanitize=fuzzer-no-link)
endif()

# `pch` is the target whose precompiled header is used: test_support or unit_pch.
function(gabion_test_code name pch)
  target_compile_options(${name} PRIVATE ${gabion_test_options})
  if(GABION_PCH AND name STREQUAL pch)
    target_precompile_headers(${name} PRIVATE <tests/support/pch.h>)
  elseif(GABION_PCH)
    target_precompile_headers(${name} REUSE_FROM ${pch})
  endif()
endfunction()

add_subdirectory(support)

# One executable of Catch2 cases, which is one ctest test with the label. Simulations, and unit tests that take LONG to
# build or to run, rotate in tools/test --more, which builds each when its turn comes, unless they are to run ALWAYS. Unit tests
# whose first library is a lower layer also run in tools/test --sanitizers.
function(gabion_test name label)
  cmake_parse_arguments(ARG "LONG;ALWAYS" "" "SOURCES;LINK" ${ARGN})
  set(suite quick)
  if(ARG_ALWAYS)
    set(suite ci)
  elseif(ARG_LONG OR label STREQUAL "sim")
    set(suite medium)
  endif()
  gabion_translation_units(units ${name} ${ARG_SOURCES})
  add_executable(${name} ${units})
  add_dependencies(${label}_tests ${name})
  if(TARGET ${suite}_tests)
    add_dependencies(${suite}_tests ${name})
  endif()
  target_link_libraries(${name} PRIVATE test_support ${ARG_LINK} Catch2::Catch2WithMain)
  if(label STREQUAL "unit")
    gabion_test_code(${name} unit_pch)
  else()
    gabion_test_code(${name} test_support)
  endif()
  list(GET ARG_SOURCES 0 source)
  file(RELATIVE_PATH source ${PROJECT_SOURCE_DIR}/tests ${CMAKE_CURRENT_SOURCE_DIR}/${source})
  set(labels ${label} ${suite} source=${source})
  if(label STREQUAL "unit" AND ARG_LINK MATCHES "^(common|net|ring|erasure|chunkserver|metadata)(;|$)")
    list(APPEND labels lower)
    add_dependencies(lower_tests ${name})
    if(GABION_SANITIZE)  # or the test's copies of inline functions would replace the instrumented ones
      gabion_link_first(${name} ${ARG_LINK})
    endif()
  endif()
  add_test(NAME ${name} COMMAND ${name} --order decl WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
  set_tests_properties(${name} PROPERTIES LABELS "${labels}" COST 30)  # they start before the short scripts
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

include(scripts.cmake)

function(gabion_add_folders)  # those of the files that match the arguments
  file(GLOB parts CONFIGURE_DEPENDS ${ARGN})
  foreach(part ${parts})
    cmake_path(GET part PARENT_PATH folder)
    add_subdirectory(${folder})
  endforeach()
endfunction()

add_subdirectory(unit)
add_subdirectory(fault)
gabion_add_folders(sim/*/CMakeLists.txt fuzz/*/CMakeLists.txt bench/*/CMakeLists.txt)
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
