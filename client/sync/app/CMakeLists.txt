# The settings and the threads of gabion-sync. commands/ is its command line.
gabion_component(sync_app LINK sync_engine sync_mount sync_state sync_platform sync_remote Boost::json tomlplusplus::tomlplusplus)
add_subdirectory(commands)
