gabion_fuzz(fuzz_swift_parsers SOURCES fuzz_parsers.cc LINK gateway_swift Boost::json)
