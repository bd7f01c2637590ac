gabion_fuzz(fuzz_console SOURCES fuzz_console.cc LINK gateway)
