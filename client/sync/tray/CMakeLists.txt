# gabion-sync-tray, only where its libraries are installed: `tools/setup package` does that.
pkg_check_modules(tray QUIET IMPORTED_TARGET gtk+-3.0 ayatana-appindicator3-0.1)
if(NOT tray_FOUND)
  message(STATUS "gabion-sync-tray is left out: GTK 3 or libayatana-appindicator is not installed")
  return()
endif()

file(GLOB sources CONFIGURE_DEPENDS *.cc)
gabion_translation_units(units sync_tray ${sources})
add_executable(gabion-sync-tray ${units})
target_include_directories(gabion-sync-tray PRIVATE ${PROJECT_SOURCE_DIR})
target_compile_definitions(gabion-sync-tray PRIVATE GABION_VERSION="${PROJECT_VERSION}")
target_link_libraries(gabion-sync-tray PRIVATE PkgConfig::tray Boost::json fmt::fmt)
target_link_options(gabion-sync-tray PRIVATE LINKER:--as-needed)

file(GLOB icons RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}/icons CONFIGURE_DEPENDS icons/*.svg)
foreach(icon ${icons})
  configure_file(icons/${icon} ${CMAKE_BINARY_DIR}/gabion-sync-icons/${icon} COPYONLY)
endforeach()
