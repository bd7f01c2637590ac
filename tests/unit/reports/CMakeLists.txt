gabion_test(reports_test unit LONG SOURCES reports_test.cc LINK gateway)
