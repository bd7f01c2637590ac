# arm64: the cross-built programs under qemu-user, beside this machine's own from build/dist. Only the arm64 preset has these.
set(lower_layers unit_common erasure_test ring_test chunkserver_test)

add_library(no_crypto MODULE no_crypto.cc)
add_custom_target(arm64_tests)
add_dependencies(arm64_tests gabion gabion-sync no_crypto ${lower_layers})

foreach(name ${lower_layers})
  add_test(NAME arm64.${name} COMMAND ${name} --order decl WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
endforeach()

set(native ${PROJECT_SOURCE_DIR}/build/dist)
set(environment GABION=${native}/gabion GABION_TOOLS=${native} GABION_ARM64=${CMAKE_BINARY_DIR} PYTHONDONTWRITEBYTECODE=1
  PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/support:${PROJECT_SOURCE_DIR}/tests/compat:${PROJECT_SOURCE_DIR}/tests/integration/install)
foreach(name boards clients exchange kernel mixed_cluster packages)
  add_test(NAME arm64.${name} COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/${name}.py)
  set_tests_properties(arm64.${name} PROPERTIES ENVIRONMENT "${environment}")
endforeach()
