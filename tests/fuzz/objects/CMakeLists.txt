gabion_fuzz(fuzz_objects_stored SOURCES fuzz_stored.cc LINK gateway)
