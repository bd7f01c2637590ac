// What a node decides from the drives that it has: whether it may start, and which drives hold its metadata. The start and the
// running node ask the same functions. See docs/design/sick-drives.md. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "metadata/local/local_metadata.h"
#include "metadata/records.pb.h"
#include "server/cluster/drive_quorum.h"

namespace gabion::serve {

// A drive that the node has found.
struct FoundDrive {
  DriveId id;
  bool is_well = true;    // it takes writes, is not slow, and has room for the copy that it holds
  bool has_copy = false;  // of the metadata
  std::uint64_t available = 0;
  std::string device = {};  // see DeviceLocation
};

// Those of the node that are neither draining nor out.
std::vector<DriveId> staying_drives_of(const metadata::ClusterState& state, NodeId node);
// Drives for metadata only do not count, so that adding them changes no majority.
DriveQuorum drive_quorum_of(const metadata::ClusterState& state, NodeId node);

enum class StartVerdict {
  serve,
  serve_in_doubt,  // in a cluster: it must not vote until others have confirmed its metadata
  too_few_drives,  // an absent one may have newer metadata
};
// For a node with the metadata role.
StartVerdict judge_start(const metadata::ClusterState& state, NodeId node, const std::vector<FoundDrive>& drives);

struct CopyFacts {
  std::vector<FoundDrive> drives;
  std::size_t voters = 1;        // of the metadata
  std::size_t log_replicas = 1;  // on this node, also those that do not work
  std::uint64_t room = 0;        // that a drive needs for a copy
};
struct CopyPlan {
  metadata::CopyPolicy policy;
  std::optional<DriveId> further;  // should get a copy
};
CopyPlan plan_copies(const metadata::ClusterState& state, NodeId node, const CopyFacts& facts);

}  // namespace gabion::serve
