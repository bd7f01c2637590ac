# The desktop sync client for Linux; cmake/windows builds the windows/ folders. libfuse3 is loaded at run time.
pkg_check_modules(sqlite REQUIRED IMPORTED_TARGET sqlite3)
gabion_component(sync FOLDERS . app engine engine/* mount platform platform/linux remote state
  LINK client_s3 Boost::json CURL::libcurl PkgConfig::sqlite tomlplusplus::tomlplusplus)

file(GLOB commands CONFIGURE_DEPENDS app/commands/*.cc)
gabion_translation_units(units sync_commands ${commands})
add_executable(gabion-sync ${units})
target_link_libraries(gabion-sync PRIVATE sync CLI11::CLI11)
target_compile_definitions(gabion-sync PRIVATE GABION_VERSION="${PROJECT_VERSION}")
gabion_cold_target(gabion-sync)
gabion_use_pch(gabion-sync)
gabion_link_optimised_first(gabion-sync)

add_subdirectory(tray)
