# fault: the programs with which scripts inject faults.

# With the runtime of the coverage build, they would leave an empty profile wherever they run.
get_directory_property(options LINK_OPTIONS)
list(REMOVE_ITEM options -fprofile-instr-generate)
set_directory_properties(PROPERTIES LINK_OPTIONS "${options}")

foreach(library clockshift sickdrive)
  add_library(${library} SHARED ${library}.cc)
  set_target_properties(${library} PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
  add_dependencies(quick_script_tools ${library})
endforeach()

pkg_check_modules(fuse3 REQUIRED IMPORTED_TARGET fuse3)
foreach(tool lossyfs blockdisk harddisk)
  add_executable(${tool} ${tool}.cc)
  target_link_libraries(${tool} PRIVATE PkgConfig::fuse3)
  add_dependencies(quick_script_tools ${tool})
endforeach()

add_executable(pad_index index/pad_index.cc)
target_link_libraries(pad_index PRIVATE chunkserver)
add_dependencies(script_tests pad_index)

# The server's own objects, with the planted forms of the drive engine, the metadata and errors.
add_executable(gabion-planted planted_server.cc $<TARGET_OBJECTS:gabion>)
get_target_property(server_libraries gabion LINK_LIBRARIES)
target_link_libraries(gabion-planted PRIVATE common_planted chunkserver_planted metadata_planted ${server_libraries})
add_dependencies(script_tests gabion-planted)
