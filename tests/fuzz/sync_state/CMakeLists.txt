gabion_fuzz(fuzz_sync_item SOURCES fuzz_sync_item.cc LINK sync)
gabion_fuzz(fuzz_git_objects SOURCES fuzz_git_objects.cc LINK sync)
gabion_fuzz(fuzz_git_index SOURCES fuzz_git_index.cc LINK sync)
