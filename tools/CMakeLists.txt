# tools: the gabion command line over server/, admin/ (the operator) and bench/ (the load generator).
gabion_component(commands FOLDERS admin backup bench LINK maintenance CLI11::CLI11)

gabion_translation_units(units gabion command_words.cc help.cc main.cc)
add_executable(gabion ${units})
target_link_libraries(gabion PRIVATE commands serve web_bundle)
if(GABION_JEMALLOC)
  target_sources(gabion PRIVATE jemalloc.cc)
  target_link_libraries(gabion PRIVATE ${gabion_jemalloc})
endif()
gabion_cold_target(gabion)
gabion_use_pch(gabion)
gabion_link_optimised_first(gabion)

add_executable(operation_tables references/operation_tables.cc)  # for tools/generate-references
target_link_libraries(operation_tables PRIVATE gateway)
gabion_cold_target(operation_tables)
gabion_use_pch(operation_tables)
