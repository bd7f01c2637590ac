gabion_fuzz(fuzz_sync_item SOURCES fuzz_sync_item.cc LINK sync_state)
