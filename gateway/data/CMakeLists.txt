# data: plaintext to placed, durable shards and back. Sees only the interfaces of metadata and chunkserver.
gabion_protobuf(gateway_data_records SOURCES key_records.proto)

gabion_component(gateway_data
  SOURCES alarms.cc block_reader.cc block_reads.cc block_store.cc block_write.cc block_writer.cc collector.cc content_cutter.cc core.cc
    deduplicating_writer.cc destroyed_data.cc destroyer.cc encode.cc key_changes.cc key_edits.cc keys.cc known_keys.cc layout.cc memory.cc
    orphan_candidates.cc orphans.cc pace.cc placement.cc rebalance.cc reencode.cc registers.cc repair.cc
    rewrap.cc scrub.cc seal.cc shard_fetch.cc
  LINK common ring erasure gateway_data_records metadata_records)
