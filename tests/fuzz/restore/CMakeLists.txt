gabion_fuzz(fuzz_restore SOURCES fuzz_restore.cc LINK maintenance)
