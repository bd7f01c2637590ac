gabion_test(sync_app_test unit SOURCES app_test.cc LINK sync)
