# upkeep: what the cluster does to buckets by itself, as their configuration says.
set(generated ${CMAKE_BINARY_DIR}/generated)
foreach(records lifecycle notifications)
  add_custom_command(
    OUTPUT ${generated}/gateway/upkeep/${records}.pb.cc ${generated}/gateway/upkeep/${records}.pb.h
    COMMAND ${CMAKE_COMMAND} -E make_directory ${generated}
    COMMAND protobuf::protoc --proto_path=${PROJECT_SOURCE_DIR} --cpp_out=${generated} gateway/upkeep/${records}.proto
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
    DEPENDS ${records}.proto VERBATIM)
endforeach()
add_library(gateway_upkeep_records STATIC
  ${generated}/gateway/upkeep/lifecycle.pb.cc ${generated}/gateway/upkeep/lifecycle.pb.h
  ${generated}/gateway/upkeep/notifications.pb.cc ${generated}/gateway/upkeep/notifications.pb.h)
target_include_directories(gateway_upkeep_records SYSTEM PUBLIC ${generated} ${Protobuf_INCLUDE_DIRS})
target_link_libraries(gateway_upkeep_records PUBLIC protobuf::libprotobuf-lite)
target_compile_options(gateway_upkeep_records PRIVATE -w)

gabion_component(gateway_upkeep
  SOURCES bucket_walk.cc claims.cc due.cc events.cc lifecycle.cc notifier.cc transition.cc
  LINK common gateway_data gateway_upkeep_records metadata_records Boost::json)
