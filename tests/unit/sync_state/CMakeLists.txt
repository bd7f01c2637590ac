gabion_test(sync_state_test unit SOURCES database_test.cc LINK sync)
