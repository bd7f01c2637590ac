# tools: the gabion command line over server/, admin/ (the operator) and bench/ (the load generator).
add_subdirectory(admin)
add_subdirectory(backup)
add_subdirectory(bench)

add_executable(gabion command_words.cc help.cc main.cc)
target_link_libraries(gabion PRIVATE admin backup_tool serve bench web_bundle CLI11::CLI11)
if(GABION_JEMALLOC)
  target_sources(gabion PRIVATE jemalloc.cc)
  target_link_libraries(gabion PRIVATE ${gabion_jemalloc})
endif()
gabion_use_pch(gabion)
gabion_link_optimised_first(gabion)

add_executable(operation_tables references/operation_tables.cc)  # for tools/generate-references
target_link_libraries(operation_tables PRIVATE gateway_iam_api gateway_s3 metadata)
gabion_use_pch(operation_tables)
