# fault: the programs with which scripts inject faults.
add_library(clockshift SHARED clockshift.cc)
set_target_properties(clockshift PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
add_dependencies(script_tests clockshift)

pkg_check_modules(fuse3 REQUIRED IMPORTED_TARGET fuse3)
foreach(tool lossyfs blockdisk)
  add_executable(${tool} ${tool}.cc)
  target_link_libraries(${tool} PRIVATE PkgConfig::fuse3)
  add_dependencies(script_tests ${tool})
endforeach()

