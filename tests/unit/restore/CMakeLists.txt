gabion_test(restore_test unit SOURCES restore_test.cc LINK maintenance)
