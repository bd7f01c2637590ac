gabion_test(sync_remote_test unit SOURCES outline_test.cc responses_test.cc silence_test.cc traffic_test.cc LINK sync)
