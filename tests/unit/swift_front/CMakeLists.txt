gabion_test(swift_front_test unit
  SOURCES archive_test.cc bulk_test.cc cname_lookup_test.cc external_keystone_test.cc sign_in_test.cc web_parsers_test.cc
  LINK gateway)
