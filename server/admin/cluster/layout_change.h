// A change of the layout that an operator asks for, computed against a state of the cluster: what it would cost, and whether it
// is safe beyond what the layout itself demands. Pure.
#pragma once

#include <map>
#include <optional>

#include "maintenance/blocks/coding.h"
#include "metadata/cluster/layout.h"
#include "server/admin/cluster_view.h"

namespace gabion::serve {

struct StoredData {
  std::string storage_class;
  gateway::data::Coding coding;
  std::uint64_t bytes = 0;
};

struct PlanFacts {
  metadata::cluster::Facts facts;
  std::uint64_t version = 0;             // of the state
  std::uint64_t bytes_per_second = 0;    // that one node moves
  bool is_capped = false;                // that is a cap, which counts what a rebuild reads
  std::uint64_t capacity_of(const metadata::ClusterState& state) const;  // of the drives that take new data
  std::vector<std::pair<DriveId, std::uint64_t>> capacities;
  std::map<DriveId, std::uint64_t> full;  // drives that take no new shards, with the bytes of those that they have
  std::vector<DriveId> working;          // drives, as their nodes say
  std::vector<DriveId> with_log;         // that hold a working copy of their node's metadata
  std::vector<NodeId> up;                // or not known to be down
  std::vector<NodeId> unsound;           // up, without a sound copy of the metadata
  std::vector<NodeId> members;           // of any group of the metadata, whatever the state says
  std::vector<RaftGroupView> groups;
  std::vector<std::uint32_t> unknown_groups;  // whose members nobody tells
  std::vector<std::string> classes_in_use;    // for remove_class
  std::vector<StoredData> stored;             // as far as the census knows
  std::optional<ClusterView> seen;            // what health goes by, for the column of the present
};

struct PlannedChange {
  Plan plan;
  metadata::ClusterState state;  // after it
};

// `fresh` is the drive that add_drive and replace_drive bring. denied when the data would not fit any more, and
// when a drain would leave the metadata fewer voters, unless the change allows that.
Result<PlannedChange> plan_change(const metadata::ClusterState& state, const Change& change,
                                  std::optional<metadata::DriveInfo> fresh, PlanFacts facts);

}  // namespace gabion::serve
