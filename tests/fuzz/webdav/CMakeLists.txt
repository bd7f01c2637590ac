gabion_fuzz(fuzz_webdav_parsers SOURCES fuzz_parsers.cc LINK gateway)
