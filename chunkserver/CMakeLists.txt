# chunkserver: the drive engine, and its drives by RPC. The gateway includes shard_store.h only.
gabion_protobuf(chunkserver_rpc SOURCES shard_rpc.proto)

gabion_component(chunkserver ALONE read_buffer.cc LINK common rocks chunkserver_rpc ${gabion_rocksdb})
