gabion_fuzz(fuzz_authenticate SOURCES authenticate.cc LINK gateway)
gabion_fuzz(fuzz_aws_chunked SOURCES aws_chunked.cc LINK gateway)
