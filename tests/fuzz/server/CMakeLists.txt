gabion_fuzz(fuzz_cgroup SOURCES fuzz_cgroup.cc LINK serve)
gabion_fuzz(fuzz_typed SOURCES fuzz_typed.cc LINK serve)
