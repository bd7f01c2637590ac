# chunkserver: the drive engine, and its drives by RPC. The gateway includes shard_store.h only.
gabion_protobuf(chunkserver_rpc SOURCES shard_rpc.proto)

gabion_component(chunkserver
  SOURCES
    batch.cc compactor.cc drive_options.cc drive_store.cc drive_writer.cc format.cc identity.cc index_update.cc recovery.cc
    remote_shard_store.cc rocks_index.cc segment_log.cc segment_scanner.cc segments.cc shard_service.cc shard_wire.cc
    slice_size.cc write_queue.cc
  LINK common chunkserver_rpc ${gabion_rocksdb})
