gabion_test(limits_test unit LONG
  SOURCES fair_line_test.cc group_usage_test.cc limiter_test.cc s3_test.cc turns_test.cc
  LINK gateway)
