# Unit tests are neither optimised nor instrumented. Their compiler commands are the same in the release, dist and asan presets, so
# the compiler cache builds them once for all three.
string(TOUPPER "${CMAKE_BUILD_TYPE}" configuration)
set(CMAKE_CXX_FLAGS_${configuration} "-O0 -D_GLIBCXX_ASSERTIONS -DCATCH_CONFIG_FAST_COMPILE")
if(NOT GABION_SANITIZE STREQUAL "thread")
  get_directory_property(options COMPILE_OPTIONS)
  list(FILTER options EXCLUDE REGEX "sanitize|function-sections")
  set_directory_properties(PROPERTIES COMPILE_OPTIONS "${options}")
  set(gabion_test_options "")
endif()

add_library(unit_pch OBJECT ${gabion_empty_source})
target_link_libraries(unit_pch PRIVATE test_support)
gabion_test_code(unit_pch unit_pch)

gabion_add_folders(*/CMakeLists.txt)
