gabion_test(s3auth_test unit
  SOURCES aws_examples_test.cc checksum_test.cc chunked_test.cc lanes_test.cc payload_test.cc sigv2_test.cc sigv4_test.cc
    uri_test.cc
  LINK gateway)
