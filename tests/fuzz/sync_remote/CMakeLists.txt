gabion_fuzz(fuzz_sync_responses SOURCES fuzz_responses.cc LINK sync)
