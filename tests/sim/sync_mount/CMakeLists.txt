gabion_test(sync_mount_sim_test sim SOURCES mount_sim_test.cc LINK sync)
