// What the leader has heard of a node, beside what the cluster's state says of it. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "common/ids.h"
#include "metadata/cluster/registry.h"
#include "server/admin/cluster_view.h"

namespace gabion::serve {

struct DriveReport {
  DriveId id;
  bool up = false;
  // Drives on one file system have equal shares of its capacity and free space, so that sums count it once.
  std::uint64_t capacity = 0, used = 0, available = 0, shards = 0, reclaimable = 0, metadata = 0;
  bool full = false, incomplete = false;
  std::optional<bool> holds_log = {};  // absent: its node has no metadata
  std::string reason = {};             // why it is not up
  std::string device, machine;  // as in DriveView
  WallMicros garbage_since = 0;  // the oldest that its segments have; 0: none
  WallMicros erase_by = 0;       // when that will be gone at the latest
  std::uint64_t size = 0;        // of the whole file system
  bool rebuilding_index = false;  // as in DriveView, like the next
  unsigned percent_done = 0;
};

struct JobReport {
  std::uint64_t job = 0;
  std::uint64_t blocks_done = 0, blocks_total = 0, bytes_moved = 0, failed_blocks = 0;
  std::optional<std::uint64_t> seconds_left = {};
  bool waits_for_drives = false;
};

// A copy of the metadata state that has failed on a working drive.
struct FailedCopyReport {
  std::string drive;
  std::string error;
};

struct NodeReport {
  NodeId node{};
  bool up = false;
  bool heard = false;  // since this node leads, and no verdict on its links is pending
  std::uint64_t down_seconds = 0;
  Duration silent_for{0};  // since its last heartbeat
  std::vector<FullDriveView> full_metadata_drives;
  bool audit_failing = false;
  std::uint64_t audit_lost = 0;
  bool vault_failing = false;
  bool key_missing = false;
  std::int64_t clock_ahead = 0;
  unsigned metadata_copies = 0;
  bool metadata_failed = false;
  std::uint64_t foreign_rows = 0;
  std::uint64_t oldest_write_ring = 0;  // as in Heartbeat
  std::vector<RaftGroupView> groups;  // that it leads
  std::vector<DriveReport> drives;
  std::vector<JobReport> jobs;
  std::vector<FailedCopyReport> failed_copies = {};
  std::vector<std::string> slow_drives = {};
  bool lacks_sound_copy = false;
  std::vector<std::string> unused_metadata_drives = {};
  metadata::cluster::LinkFault link_fault = {};
  bool is_doubted = false;  // as in NodeStatus
  std::vector<Problem> certificate_problems = {};
  std::optional<metadata::cluster::DriveExposure> exposure = {};
  std::uint32_t slow_sync_ms = 0, lag_ms = 0;  // as in Heartbeat
};

std::vector<NodeReport> reports_of(const std::vector<metadata::cluster::NodeStatus>& nodes);

// When the oldest of all garbage was removed that drives of the cluster still have; 0: there is none; nullopt: one does not tell.
std::optional<WallMicros> oldest_garbage(const metadata::ClusterState& state, const std::vector<NodeReport>& reports);

}  // namespace gabion::serve
