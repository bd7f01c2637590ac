// Decides what becomes of confirmed GC entries, by finding the other groups that hold their contents. The rules and their
// safety argument are in docs/design/garbage-collection.md. For one task.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <vector>

#include "common/clock.h"
#include "metadata/metadata.h"

namespace gabion::gateway::data {

// A group that fails is left out for the rest of a pass, so that its timeout is paid once.
class GroupFailures {
 public:
  void add(metadata::GroupId group, const Error& error);
  bool contains(metadata::GroupId group) const { return groups_.contains(group); }
  Result<void> first() const { return first_; }
  // Runs `step` on the groups that have not failed, several at a time, and records those that do.
  task<void> for_each(std::vector<metadata::GroupId> groups, std::function<task<Result<void>>(metadata::GroupId)> step);

 private:
  std::set<metadata::GroupId> groups_;
  Result<void> first_;
};

struct GroupTable {
  metadata::ClusterState state;
  std::vector<metadata::GroupId> groups;  // ascending; read before `state`

  static task<Result<GroupTable>> read(Context ctx, metadata::Metadata& metadata);
  bool was_split() const { return groups.size() > 1 || state.last_group() != 0; }
};

enum class GcVerdict {
  erase,
  release,      // another group holds the contents, or this one does again: the entry is dropped
  too_young,    // other groups may hold them, and the grace period of shared contents is not over
  older_first,  // another group has an older entry for them
  undecided,    // a group failed, or the entry has changed
};

struct GcCandidate {
  metadata::ManifestId contents = 0;
  metadata::GroupId group = 0;
  WallMicros doomed_us = 0;

  GcVerdict verdict = GcVerdict::undecided;
  // Of `release`: see FinishDoomed.Release.
  bool keeps_trace = true;
  std::uint64_t links_changed_at = 0;
  std::vector<metadata::GroupId> traces = {};  // of `erase`: the groups that have one, the nearest first
};

struct HolderSearchNeeds {
  metadata::Metadata& metadata;
  const GroupTable& table;  // read after the entries were confirmed
  GroupFailures& failures;
  WallMicros shared_due_us;  // shared contents that were in use after this time are too young
  WallMicros moved_due_us;   // likewise if they live in another group; the check of a drive needs their entries
  std::size_t page_size;
  std::function<bool()> is_stopping;
};

task<Result<void>> find_holders(Context ctx, HolderSearchNeeds needs, std::vector<GcCandidate*> candidates);

// Sets ClusterState.tracking in a cluster that was split before its groups recorded links. It needs every group.
task<Result<void>> begin_tracking(Context ctx, metadata::Metadata& metadata, const GroupTable& table);

}  // namespace gabion::gateway::data
