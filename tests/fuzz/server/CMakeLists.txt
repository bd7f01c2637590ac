gabion_fuzz(fuzz_cgroup SOURCES fuzz_cgroup.cc LINK serve)
gabion_fuzz(fuzz_typed SOURCES fuzz_typed.cc LINK serve)
gabion_fuzz(fuzz_node_key SOURCES fuzz_node_key.cc LINK serve test_support)
