gabion_test(swift_test unit
  SOURCES accounts_test.cc containers_test.cc cross_protocol_test.cc links_test.cc objects_test.cc parsers_test.cc
    versioning_test.cc
  LINK gateway Boost::json)
