gabion_test(limits_test unit
  SOURCES fair_line_test.cc group_usage_test.cc limiter_test.cc s3_test.cc turns_test.cc
  LINK gateway_limits gateway_s3 metadata)
