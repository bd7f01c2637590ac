gabion_fuzz(fuzz_iam_export SOURCES fuzz_iam_export.cc LINK maintenance)
