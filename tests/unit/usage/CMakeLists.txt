gabion_test(usage_test unit LONG SOURCES bill_test.cc books_test.cc LINK gateway)
