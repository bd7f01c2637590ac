# chunkserver: the drive engine, and its drives by RPC. The gateway includes shard_store.h only.
gabion_component(chunkserver ALONE read_buffer.cc LINK net records rocks)
