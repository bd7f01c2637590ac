gabion_fuzz(fuzz_iam_api SOURCES fuzz_iam_api.cc LINK gateway)
