# reports: what buckets have written about themselves into other buckets: access logs and inventories.
set(generated ${CMAKE_BINARY_DIR}/generated)
add_custom_command(
  OUTPUT ${generated}/gateway/reports/progress.pb.cc ${generated}/gateway/reports/progress.pb.h
  COMMAND ${CMAKE_COMMAND} -E make_directory ${generated}
  COMMAND protobuf::protoc --proto_path=${PROJECT_SOURCE_DIR} --cpp_out=${generated} gateway/reports/progress.proto
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
  DEPENDS progress.proto ${PROJECT_SOURCE_DIR}/gateway/s3/reports.proto VERBATIM)
add_library(gateway_reports_records STATIC
  ${generated}/gateway/reports/progress.pb.cc ${generated}/gateway/reports/progress.pb.h)
target_link_libraries(gateway_reports_records PUBLIC gateway_s3_records)
target_compile_options(gateway_reports_records PRIVATE -w)

gabion_component(gateway_reports
  SOURCES inventories.cc inventory_list.cc inventory_rows.cc log_carrier.cc log_keeper.cc
  LINK common gateway_data gateway_reports_records gateway_s3 gateway_upkeep gateway_usage Boost::json)
