gabion_fuzz(fuzz_shard_rpc SOURCES fuzz_shard_rpc.cc LINK chunkserver test_support)
gabion_fuzz(fuzz_metadata_rpc SOURCES fuzz_metadata_rpc.cc LINK metadata test_support)
