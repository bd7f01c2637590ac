gabion_fuzz(fuzz_replication_rules SOURCES fuzz_rules.cc LINK gateway)
gabion_fuzz(fuzz_s3_answers SOURCES fuzz_answers.cc LINK client_s3 maintenance)
