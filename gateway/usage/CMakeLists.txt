# usage: what tenants have stored and done, by bucket and hour, and the books that it is kept in.
set(generated ${CMAKE_BINARY_DIR}/generated)
add_custom_command(
  OUTPUT ${generated}/gateway/usage/pages.pb.cc ${generated}/gateway/usage/pages.pb.h
  COMMAND ${CMAKE_COMMAND} -E make_directory ${generated}
  COMMAND protobuf::protoc --proto_path=${PROJECT_SOURCE_DIR} --cpp_out=${generated} gateway/usage/pages.proto
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
  DEPENDS pages.proto VERBATIM)
add_library(gateway_usage_records STATIC ${generated}/gateway/usage/pages.pb.cc ${generated}/gateway/usage/pages.pb.h)
target_include_directories(gateway_usage_records SYSTEM PUBLIC ${generated} ${Protobuf_INCLUDE_DIRS})
target_link_libraries(gateway_usage_records PUBLIC protobuf::libprotobuf-lite)
target_compile_options(gateway_usage_records PRIVATE -w)

gabion_component(gateway_usage
  SOURCES bookkeeper.cc books.cc meter.cc report.cc sheets.cc stock.cc traffic_book.cc
  LINK common gateway_data gateway_usage_records metadata_records)
