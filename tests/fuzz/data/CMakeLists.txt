gabion_fuzz(fuzz_frames SOURCES fuzz_frames.cc LINK gateway)
