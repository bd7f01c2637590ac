gabion_fuzz(fuzz_rpc_frame SOURCES fuzz_rpc_frame.cc LINK net)
gabion_fuzz(fuzz_join_token SOURCES fuzz_join_token.cc LINK net)
