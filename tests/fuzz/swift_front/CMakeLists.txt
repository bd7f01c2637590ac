gabion_fuzz(fuzz_swift_archive SOURCES fuzz_swift_archive.cc LINK gateway)
gabion_fuzz(fuzz_swift_front SOURCES fuzz_swift_front.cc LINK gateway)
