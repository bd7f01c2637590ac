gabion_test(reports_test unit SOURCES reports_test.cc LINK gateway_reports metadata)
