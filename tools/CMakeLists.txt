# tools: the gabion command line over server/, admin/ (the operator) and bench/ (the load generator).
gabion_component(commands FOLDERS admin backup bench LINK serve CLI11::CLI11)

# The frames of the completion scripts, which tools/generate-manuals also fills for gabion-sync.
foreach(shell bash zsh fish)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS completions/${shell}.in)
  file(READ completions/${shell}.in ${shell}_frame)
endforeach()
file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/generated/tools/completion_frames.h @ONLY CONTENT [[#pragma once
inline constexpr const char* kBashFrame = R"frame(@bash_frame@)frame";
inline constexpr const char* kZshFrame = R"frame(@zsh_frame@)frame";
inline constexpr const char* kFishFrame = R"frame(@fish_frame@)frame";
]])

gabion_translation_units(units gabion command_words.cc completion.cc help.cc main.cc node_commands.cc)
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
