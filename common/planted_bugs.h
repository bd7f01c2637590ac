// Planted bugs: deliberate mistakes that a test switches on to prove that it would notice them.
//
// A source file that includes this header is compiled twice (cmake/components.cmake). In the product planted() is a constant
// false, so the mistakes are not in the binary. Tests link the other objects, which are built with GABION_PLANTED_BUGS.
#pragma once

namespace gabion {

enum class Bug {
  none,
  // Drive engine
  skip_sync,                // a shard is acknowledged before it is synced
  skip_checksum,            // payloads are not verified
  compaction_drops_newest,  // compaction keeps the older of two records of a shard
  tombstone_dropped_early,  // a tombstone is dropped while an older segment still holds the shard
  skip_dir_sync,            // the name of a new segment is not synced
  index_ahead,              // the index learns of data before the data is durable
  retry_sync,               // a failed sync is retried and the second answer is trusted
  position_passes_too,      // the index position moves past a batch that a small put has overtaken
  // Metadata log
  skip_log_sync,          // a batch is acknowledged without a sync
  skip_applied_index,     // the applied index is not written with the batch
  acknowledge_after_one,  // the sync of one log replica is enough
  stale_replica_wins,     // epochs are ignored
  keep_failed_replica,    // a log replica whose sync failed stays in use
  truncate_log_early,     // the log is truncated before the state is flushed
  // Raft
  send_vote_early,            // a vote is sent before it is durable
  forget_vote,                // a vote is never written
  acknowledge_entries_early,  // entries count as stored before they are
  refuse_lost,                // a command of a deposed leader is rejected, although it may still be committed
  acknowledge_lost,           // such a command is acknowledged
  read_at_once,               // the leader serves reads without confirming its leadership
  read_before_own_entry,      // a new leader serves reads before it knows the commit index
  cut_log_early,              // the Raft log is truncated before the state is durable
  apply_again,                // entries that the state already has are applied again
  // State machine
  forget_commands,         // a retried command is applied twice
  order_by_clock,          // of two writes of a key, the one with the later time wins
  complete_without_parts,  // an upload is completed although parts are missing
  skip_at_page_edge,       // a listing skips the key that did not fit into the previous page
  // Data path
  acknowledge_early,  // a block is acknowledged as soon as it is readable
  forget_repairs,     // missing, misplaced and bad shards are not queued for repair
  reuse_nonces,       // every block of a manifest has ordinal 0
  trust_tags,         // data that fails authentication is served
  // Maintenance
  collect_pinned,            // garbage collection erases blocks that are being read
  collect_pinned_elsewhere,  // it ignores readers at other gateways
  collect_shared,            // it ignores references from other groups
  collect_unconfirmed,       // it does not check references a second time
  remove_unverified,         // a misplaced shard is removed before its copy is verified
  orphans_without_fence,     // the orphan scan starts without a fence
  orphans_before_fence,      // it starts while writers may still use the ring before the fence
  orphans_late_note,         // drive positions are recorded after the fence
  orphans_of_one_group,      // it reads the manifests of group 0 only
  orphans_deleted,           // it ignores the garbage collection queue
};

#ifdef GABION_PLANTED_BUGS

// Switches one bug on for its lifetime. Not thread-safe: simulations run on one thread.
class PlantedBug {
 public:
  explicit PlantedBug(Bug bug) { active = bug; }
  ~PlantedBug() { active = Bug::none; }
  PlantedBug(const PlantedBug&) = delete;
  PlantedBug& operator=(const PlantedBug&) = delete;

  static inline Bug active = Bug::none;
};

[[maybe_unused]] static bool planted(Bug bug) { return PlantedBug::active == bug; }

#else

// Internal linkage in both forms, as one test program contains both.
[[maybe_unused]] static constexpr bool planted(Bug /*bug*/) { return false; }

#endif

}  // namespace gabion
