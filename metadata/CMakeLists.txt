# metadata: the replicated state machine over RocksDB and its log. The gateway includes metadata.h and records.pb.h only.
gabion_protobuf(metadata_records SOURCES records.proto rpc.proto)

set(metadata_sources
  apply_adoption.cc apply_append.cc apply_buckets.cc apply_complete.cc apply_deduplication.cc apply_deletions.cc apply_documents.cc apply_loans.cc apply_maintenance.cc
  apply_key_fences.cc apply_objects.cc
  apply_ranges.cc apply_records.cc apply_remembered.cc apply_rename.cc apply_replace.cc apply_transition.cc apply_trimming.cc
  apply_uploads.cc apply_usage.cc apply_versions.cc ballast.cc keys.cc listing.cc listing_versions.cc
  local_group.cc local_metadata.cc log.cc log_merge.cc log_opening.cc log_record.cc log_replica.cc memory_kv.cc
  reads.cc references.cc rocks_kv.cc rocks_state.cc rocks_travel.cc state_copies.cc state_host.cc state_machine.cc state_transfer.cc
  stored_usage.cc stored_versions.cc transaction.cc validate.cc
  raft/group.cc raft/group_commit.cc raft/group_members.cc raft/group_read.cc raft/journal.cc raft/journal_loading.cc
  raft/library.cc raft/library_io.cc raft/message.cc raft/node.cc raft/record.cc)
gabion_component(metadata SOURCES ${metadata_sources} LINK common ring metadata_records ${gabion_rocksdb} PkgConfig::raft)

# Metadata by RPC: the members of other nodes, the way to the one that leads, and the answers of this one.
gabion_component(metadata_remote
  SOURCES cluster_metadata.cc metadata_service.cc raft/rpc_transport.cc remote_metadata.cc routed_buckets.cc routed_commands.cc
    routed_copies.cc routed_listing.cc routed_metadata.cc rpc_values.cc
  LINK common metadata_cluster metadata_records)

# The same sources with deliberate mistakes to switch on: the simulation shows that its checks find each.
if(GABION_TESTS)
  gabion_component(metadata_mutants SOURCES ${metadata_sources} LINK common ring metadata_records ${gabion_rocksdb} PkgConfig::raft)
  target_compile_definitions(metadata_mutants PUBLIC GABION_MUTANTS)
endif()

add_subdirectory(cluster)
