cmake_minimum_required(VERSION 3.25)
project(gabion VERSION 0.1.0 LANGUAGES C CXX)

if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 14)
  message(FATAL_ERROR
    "gcc ${CMAKE_CXX_COMPILER_VERSION} miscompiles common coroutine forms (double frees in co_await expressions). "
    "Configure through a preset, which uses clang 19: cmake --preset release")
endif()

if(POLICY CMP0167)
  cmake_policy(SET CMP0167 NEW)
endif()
set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})

option(GABION_TESTS "Build the tests" ON)
option(GABION_FUZZ "Build the fuzz targets (clang only)" OFF)
option(GABION_PCH "Use a precompiled header" ON)
option(GABION_JEMALLOC "Link jemalloc into the binary" ON)
# Small requests call them so often that the way through the dynamic linker's tables is a tenth of their time.
option(GABION_STATIC "Link RocksDB, Protobuf and jemalloc statically" OFF)
set(GABION_SANITIZE "" CACHE STRING "Sanitizers to build with, as -fsanitize= takes them")

add_compile_options(-Wall -Wextra -Wshadow -Wno-unused-parameter -g1 -fno-omit-frame-pointer)
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  add_compile_options(-Wno-gnu-zero-variadic-macro-arguments)
  add_compile_options("SHELL:-Xclang -fno-pch-timestamp")  # or one from ccache is refused after an update of system headers
endif()
if(GABION_SANITIZE)
  add_compile_options(-fsanitize=${GABION_SANITIZE} -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${GABION_SANITIZE})
  if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    add_compile_options(-fno-sanitize=function)  # clang cannot emit it for coroutines
    # A third of the time to compile, for what the address sanitizer mostly finds as well.
    add_compile_options(-fno-sanitize=null,alignment,object-size)
  endif()
endif()
if(GABION_FUZZ)
  add_compile_options(-fsanitize=fuzzer-no-link)  # coverage, without which fuzzing is blind
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  add_link_options(-fuse-ld=lld)
endif()

find_package(Boost 1.81 REQUIRED COMPONENTS json)
find_package(OpenSSL 3.0 REQUIRED)
find_package(Threads REQUIRED)
find_package(RocksDB REQUIRED)
set(Protobuf_USE_STATIC_LIBS ${GABION_STATIC})
find_package(Protobuf REQUIRED)
find_package(fmt REQUIRED)
find_package(spdlog REQUIRED)
find_package(tomlplusplus REQUIRED)
find_package(CLI11 REQUIRED)
find_package(pugixml REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(isal REQUIRED IMPORTED_TARGET libisal)
pkg_check_modules(jemalloc REQUIRED IMPORTED_TARGET jemalloc)
if(GABION_STATIC)
  set(gabion_rocksdb RocksDB::rocksdb)
  find_library(gabion_jemalloc jemalloc_pic HINTS ${jemalloc_LIBRARY_DIRS} REQUIRED)
else()
  set(gabion_rocksdb RocksDB::rocksdb-shared)
  set(gabion_jemalloc PkgConfig::jemalloc)
endif()
# Older releases of libraft lose acknowledged entries.
pkg_check_modules(raft IMPORTED_TARGET raft>=0.22)
if(NOT raft_FOUND)
  message(FATAL_ERROR "libraft 0.22 or newer is needed. Debian 12 has it in bookworm-backports: run tools/setup.")
endif()

# A component: one static library, named after its folder. What it links is what it may include; tests/layers checks it.
function(gabion_component name)
  cmake_parse_arguments(ARG "" "" "SOURCES;LINK" ${ARGN})
  add_library(${name} STATIC ${ARG_SOURCES})
  target_include_directories(${name} PUBLIC ${PROJECT_SOURCE_DIR})
  target_link_libraries(${name} PUBLIC ${ARG_LINK})
  gabion_use_pch(${name})
endfunction()

# A static library of what protoc makes of .proto files in this folder; "folder/x.pb.h" includes it. IMPORTS: those of other
# folders that they import, from the root; LINK: the libraries of these, which bring protobuf along.
function(gabion_protobuf name)
  cmake_parse_arguments(ARG "" "" "SOURCES;IMPORTS;LINK" ${ARGN})
  set(generated ${CMAKE_BINARY_DIR}/generated)
  file(RELATIVE_PATH folder ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR})
  set(protos "")
  set(outputs "")
  foreach(source ${ARG_SOURCES})
    get_filename_component(stem ${source} NAME_WE)
    list(APPEND protos ${folder}/${source})
    list(APPEND outputs ${generated}/${folder}/${stem}.pb.cc ${generated}/${folder}/${stem}.pb.h)
  endforeach()
  set(inputs ${protos} ${ARG_IMPORTS})
  list(TRANSFORM inputs PREPEND ${PROJECT_SOURCE_DIR}/)
  add_custom_command(
    OUTPUT ${outputs}
    COMMAND ${CMAKE_COMMAND} -E make_directory ${generated}
    COMMAND protobuf::protoc --proto_path=${PROJECT_SOURCE_DIR} --cpp_out=${generated} ${protos}
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
    DEPENDS ${inputs} VERBATIM)
  add_library(${name} STATIC ${outputs})
  if(ARG_LINK)
    target_link_libraries(${name} PUBLIC ${ARG_LINK})
  else()
    target_include_directories(${name} SYSTEM PUBLIC ${generated} ${Protobuf_INCLUDE_DIRS})
    target_link_libraries(${name} PUBLIC protobuf::libprotobuf-lite)
  endif()
  target_compile_options(${name} PRIVATE -w)
endfunction()

# The one precompiled header is built by common and reused everywhere.
function(gabion_use_pch name)
  if(GABION_PCH AND NOT name STREQUAL "common")
    target_precompile_headers(${name} REUSE_FROM common)
  endif()
endfunction()

add_subdirectory(common)
add_subdirectory(ring)
add_subdirectory(erasure)
add_subdirectory(chunkserver)
add_subdirectory(metadata)
add_subdirectory(gateway)
add_subdirectory(tools)
if(GABION_TESTS)
  enable_testing()
  add_subdirectory(tests)
endif()
