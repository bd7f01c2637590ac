gabion_fuzz(fuzz_policy SOURCES policy.cc LINK gateway)
