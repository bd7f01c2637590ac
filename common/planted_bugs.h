// Planted bugs: deliberate mistakes that a test switches on to prove that it would notice them.
//
// A source file that includes this header is compiled twice (cmake/components.cmake). In the product planted() is a constant
// false, so the mistakes are not in the binary. Tests link the other objects, which are built with GABION_PLANTED_BUGS.
#pragma once

namespace gabion {

enum class Bug {
  none,
  longer_messages,  // no mistake: every error says more, which must change no decision
  // Drive engine
  skip_sync,                // a shard is acknowledged before it is synced
  skip_checksum,            // payloads are not verified
  compaction_drops_newest,  // compaction keeps the older of two records of a shard
  tombstone_dropped_early,  // a tombstone is dropped while an older segment still holds the shard
  skip_dir_sync,            // the name of a new segment is not synced
  index_ahead,              // the index learns of data before the data is durable
  retry_sync,               // a failed sync is retried and the second answer is trusted
  position_passes_too,      // the index position moves past a batch that a small put has overtaken
  skip_overwrite_sync,      // a shard that is written over prefilled zeros is not synced
  skip_deferred_sync,       // shards that have waited for a common sync do not get it
  punch_too_far,            // a hole includes the page after the dead records
  punch_shared_page,        // the last page of a large record may hold the next record too
  erase_too_far,            // the zeros over a dead record reach into the next one
  punch_replayed,           // a record that recovery reads a second time counts as dead
  // Metadata log
  skip_log_sync,          // a batch is acknowledged without a sync
  skip_applied_index,     // the applied index is not written with the batch
  acknowledge_after_one,  // the sync of one log replica is enough
  stale_replica_wins,     // epochs are ignored
  keep_failed_replica,    // a log replica whose sync failed stays in use
  truncate_log_early,     // the log is truncated before the state is flushed
  keep_late_member,       // a log replica that was not waited for stays a member
  resume_without_copy,    // a suspended log replica returns without the entries that it missed
  skip_prefilled_sync,    // a batch that is written over prefilled zeros is not synced
  // Raft
  send_vote_early,            // a vote is sent before it is durable
  forget_vote,                // a vote is never written
  acknowledge_entries_early,  // entries count as stored before they are
  refuse_lost,                // a command of a deposed leader is rejected, although it may still be committed
  acknowledge_lost,           // such a command is acknowledged
  read_at_once,               // the leader serves reads without confirming its leadership
  read_before_own_entry,      // a new leader serves reads before it knows the commit index
  read_with_earlier_round,    // a read relies on a confirmation from before its request
  read_with_any_witness,      // a caller's replica confirms the leader although it is in a later term
  cut_log_early,              // the Raft log is truncated before the state is durable
  apply_again,                // entries that the state already has are applied again
  vote_after_drop,            // a node that dropped its replica votes as if it had never had one
  drop_while_member,          // a replica is dropped as soon as its node is no longer among the wanted members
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
  collect_without_traces,    // a group that connects other holders forgets its links
  collect_without_recheck,   // an entry is not read again after the other groups were asked
  collect_out_of_order,      // an entry is left to a group that has an older one
  collect_unconfirmed,       // it does not check references a second time
  remove_unverified,         // a misplaced shard is removed before its copy is verified
  orphans_without_fence,     // the orphan scan starts without a fence
  orphans_before_fence,      // it starts while writers may still use the ring before the fence
  orphans_late_note,         // drive positions are recorded after the fence
  orphans_of_one_group,      // it reads the manifests of group 0 only
  orphans_deleted,           // it ignores the garbage collection queue
  orphans_trust_index,       // it reads a block index that was not rewritten after the fence
  rebalance_last_ring_only,  // a rebalance compares the ring with only the newest of the previous ones

  // Sync client
  sync_upload_unconditionally,  // an upload does not name the revision that it replaces
  sync_delete_unconditionally,  // nor does a deletion
  sync_local_edit_wins,         // when both sides were edited, the local version replaces the remote one
  sync_remote_edit_wins,        // or the remote version the local one
  sync_delete_beats_edit,       // a file that one side deleted is deleted although the other side edited it
  sync_forget_sent,             // a request is not recorded before it is sent
  sync_forget_placing,          // a download is not recorded before it is moved into place
  sync_forget_local_change,     // a file that the client removed just before a crash counts as deleted by the user
  sync_trust_own_delete,        // the client's own deletion is applied to a file that has come back
  sync_place_unflushed,         // a download is moved into place before its data is durable
  sync_commit_unflushed,        // the state is committed before the changes of the folder are durable
  sync_hash_fresh_files,        // a file is hashed while a write can still leave its times unchanged
  sync_no_rebind,               // a file that was saved by renaming counts as a new file
  sync_missing_at_once,         // a file counts as deleted before the folders that it may have moved to are read
  sync_unreadable_is_empty,     // a folder that cannot be read counts as empty
  sync_no_root_check,           // a folder that is not mounted counts as empty
  sync_skipped_is_deleted,      // a file that becomes ignored, or a symbolic link, counts as deleted
  sync_trust_restored_server,   // the merge base is kept although the server went back in time
  sync_trust_copied_folder,     // or although the folder was replaced by an older copy
  sync_plan_partial_listing,    // an incomplete listing counts as the server's state
  sync_no_delete_guard,         // mass deletions need no approval
  sync_node_follows_backup,     // a file that a save renames aside takes the node, and a colleague's edit, along
  sync_fill_other_disk,         // the folder is merged into another disk of the same name
  sync_no_swap,                 // names that block each other get no temporary name
  sync_delete_beats_filing,     // a deletion covers the contents of a folder that the other side has moved
  sync_delete_beats_move,       // or a file that it has moved
  sync_delete_without_cursor,   // a deletion does not tell the server how far the client has read the feed
  sync_clutter_keeps_folder,    // a hidden file on the server brings a deleted folder back
  sync_rewrite_is_edit,         // the same bytes, written again without a digest, count as an edit
  sync_retry_forbidden,         // a reader's new file is sent again until the server takes it
  sync_rename_is_filing,        // renaming a folder brings back what the other side has deleted from it
  sync_delete_before_copy,      // a file that has moved to another synced folder is deleted before it is stored there
  sync_move_revives,            // moving a folder uploads all that the server has deleted from it
  sync_ignore_moved_away,       // a move to another disk counts as an ordinary deletion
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
