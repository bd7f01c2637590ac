gabion_fuzz(fuzz_broker_target SOURCES fuzz_broker_target.cc LINK gateway)
