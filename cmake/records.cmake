# The library `records`: what protoc makes of the .proto files of all layers. "folder/x.pb.h" includes it.
block()
  set(generated ${CMAKE_BINARY_DIR}/generated)
  file(GLOB_RECURSE protos RELATIVE ${PROJECT_SOURCE_DIR} CONFIGURE_DEPENDS
    chunkserver/*.proto gateway/*.proto maintenance/*.proto metadata/*.proto server/*.proto)
  list(TRANSFORM protos REPLACE "(.+)proto$" ${generated}/\\1pb.cc OUTPUT_VARIABLE sources)
  list(TRANSFORM sources REPLACE "cc$" h OUTPUT_VARIABLE headers)
  add_custom_command(
    OUTPUT ${sources} ${headers}
    COMMAND ${CMAKE_COMMAND} -E make_directory ${generated}
    COMMAND protobuf::protoc --proto_path=${PROJECT_SOURCE_DIR} --cpp_out=${generated} ${protos}
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
    DEPENDS ${protos} ${gabion_system_generation} VERBATIM)
  add_custom_target(generated_headers DEPENDS ${headers})  # all that clang-tidy needs of a build

  gabion_component(records SOURCES ${sources} LINK protobuf::libprotobuf-lite)
  target_include_directories(records SYSTEM PUBLIC ${generated})
  add_dependencies(records generated_headers)
endblock()
