// The part of a scrub that compares a node's drives with the metadata, for one range of block ids. It lists the drives' shards in
// the range, verifies those in doubt (chunkserver/drive_check.h), and walks the block index of every group. It reads a manifest
// only where the two disagree. Bad and missing shards are queued for repair, and a shard that is also good at its home is
// removed.
#pragma once

#include <set>
#include <vector>

#include "chunkserver/drive_check.h"
#include "maintenance/blocks/block_ranges.h"
#include "maintenance/scrub/object_check.h"

namespace gabion::gateway::data {

// A drive of this node.
struct ScrubbedDrive {
  DriveId id;
  chunkserver::ShardStore* store = nullptr;
  chunkserver::CheckableDrive* checks = nullptr;
};

struct AuditScope {
  struct Checked {
    ScrubbedDrive drive;
    chunkserver::DriveCheck check;
  };
  std::vector<Checked> drives;
  std::set<DriveId> unread;  // their shards are only counted
  bool indexed = false;      // false: the manifests of all groups are scanned
  std::set<metadata::GroupId> without_index;
  MayContinue may_continue;
  std::function<task<void>(std::uint64_t bytes, bool is_bad)> verified;  // for each shard that was in doubt
};

inline constexpr std::size_t kEndangeredMax = 100'000;  // manifests whose objects are searched for

// Adds to the report and to the endangered manifests of `audit`, which is of no use after an error. Returns the number of
// misplaced shards that it has removed. The references outlive the task.
task<Result<std::uint64_t>> audit_shards(Core& core, Context ctx, const AuditScope& scope, BlockRange range,
                                         ScrubPosition::Audit& audit);

void add_endangered(ScrubPosition::Audit& audit, const std::set<metadata::ManifestId>& manifests);

}  // namespace gabion::gateway::data
