gabion_fuzz(fuzz_swift_parsers SOURCES fuzz_parsers.cc LINK gateway Boost::json)
