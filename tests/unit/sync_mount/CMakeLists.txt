gabion_test(sync_mount_test unit SOURCES volume_test.cc LINK sync)
