gabion_fuzz(fuzz_authenticate SOURCES authenticate.cc LINK gateway_aws)
gabion_fuzz(fuzz_aws_chunked SOURCES aws_chunked.cc LINK gateway_aws)
