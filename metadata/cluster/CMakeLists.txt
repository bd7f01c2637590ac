# cluster: the layout as pure functions, and who runs it: the controller at the leader and the agent on every node.
set(generated ${CMAKE_BINARY_DIR}/generated)
add_custom_command(
  OUTPUT ${generated}/metadata/cluster/heartbeat.pb.cc ${generated}/metadata/cluster/heartbeat.pb.h
  COMMAND ${CMAKE_COMMAND} -E make_directory ${generated}
  COMMAND protobuf::protoc --proto_path=${PROJECT_SOURCE_DIR} --cpp_out=${generated} metadata/cluster/heartbeat.proto
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
  DEPENDS heartbeat.proto VERBATIM)
add_library(metadata_heartbeat STATIC ${generated}/metadata/cluster/heartbeat.pb.cc
  ${generated}/metadata/cluster/heartbeat.pb.h)
target_include_directories(metadata_heartbeat SYSTEM PUBLIC ${generated} ${Protobuf_INCLUDE_DIRS})
target_link_libraries(metadata_heartbeat PUBLIC protobuf::libprotobuf-lite)
target_compile_options(metadata_heartbeat PRIVATE -w)

gabion_component(metadata_cluster
  SOURCES agent.cc classes.cc clocks.cc controller.cc deletions.cc edit_state.cc fence.cc jobs.cc layout.cc narrowing.cc
    ranges.cc registry.cc
    ring_change.cc splits.cc splitter.cc
  LINK common ring erasure metadata_records metadata_heartbeat)
