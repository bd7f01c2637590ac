gabion_fuzz(fuzz_nextcloud_parsers SOURCES fuzz_parsers.cc LINK gateway)
