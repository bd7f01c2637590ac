gabion_fuzz(fuzz_sync_app SOURCES fuzz_sync_app.cc LINK sync)
