gabion_test(usage_test unit SOURCES bill_test.cc books_test.cc LINK gateway_billing gateway_s3 gateway_usage metadata)
