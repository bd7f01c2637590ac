gabion_fuzz(fuzz_links SOURCES fuzz_links.cc LINK gateway)
