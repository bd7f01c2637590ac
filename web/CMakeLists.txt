# web: the web application, bundled from its sources and the lock file, as a library of constants for the program.
find_program(gabion_node node)
find_program(gabion_npm npm)
if(NOT gabion_node OR NOT gabion_npm)
  message(FATAL_ERROR "Node.js and npm are needed to bundle the web application: run tools/setup.")
endif()

file(GLOB_RECURSE sources CONFIGURE_DEPENDS src/*)
list(FILTER sources EXCLUDE REGEX "/src/generated/")  # only types, which the bundle does not contain
set(bundle ${CMAKE_CURRENT_BINARY_DIR}/bundle.cc)
add_custom_command(
  OUTPUT ${bundle}
  COMMAND scripts/install
  COMMAND ${gabion_node} scripts/bundle.mjs ${CMAKE_CURRENT_BINARY_DIR}/dist
  COMMAND ${gabion_node} scripts/embed.mjs ${CMAKE_CURRENT_BINARY_DIR}/dist ${bundle}
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}
  DEPENDS ${sources} package.json package-lock.json tsconfig.json scripts/bundle.mjs scripts/embed.mjs
  COMMENT "Bundling the web application" VERBATIM)
add_library(web_bundle STATIC ${bundle})
target_include_directories(web_bundle PRIVATE ${PROJECT_SOURCE_DIR})
