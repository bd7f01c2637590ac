gabion_fuzz(fuzz_cgroup SOURCES fuzz_cgroup.cc LINK serve)
