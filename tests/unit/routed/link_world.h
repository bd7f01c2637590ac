// Several groups with a data path, and the events that change which of them hold a manifest.
#pragma once

#include "metadata/cluster/merges.h"
#include "tests/unit/routed/copy_world.h"

namespace gabion::metadata::test {

struct LinkWorld : CopyWorld {
  using CopyWorld::CopyWorld;

  void trim_all() {
    for (const GroupId group : groups.all()) groups.trim(group);
  }
  // False: one of the groups declines.
  bool merge(GroupId source, GroupId target) {
    if (!hand_over(source, target)) return false;
    end_merge();
    return true;
  }
  // Leaves the merge pending in the cluster state.
  bool hand_over(GroupId source, GroupId target) {
    Command command;
    command.mutable_trim_journal()->set_before_us(UINT64_MAX);
    command.mutable_trim_journal()->set_limit(1000);
    groups.at(source).apply(command);
    MergeRange& step = *command.mutable_merge_range();
    step.set_id(++merges);
    step.set_idle_since_us(UINT64_MAX);
    step.set_step(MergeRange::FREEZE);
    const CommandResult frozen = groups.at(source).apply(command);
    if (frozen.outcome() != APPLIED) return false;
    step.set_step(MergeRange::ABSORB);
    *step.mutable_rows() = frozen.rows();
    if (groups.at(target).apply(command).outcome() != APPLIED) {
      step.set_step(MergeRange::THAW);
      groups.at(source).apply(command);
      return false;
    }
    change_state([&](ClusterState& state) {
      state.mutable_merge()->set_id(merges);
      state.mutable_merge()->set_source(source);
      state.mutable_merge()->set_target(target);
    });
    return true;
  }
  void end_merge() {
    groups.drop(groups.state().state.merge().source());
    change_state([this](ClusterState& state) { cluster::finish_merge(state, merges, true); });
    gateway.metadata().follow(groups.state());
  }
  // The content ids of the rows of one kind, in all groups.
  std::vector<ManifestId> ids_under(const std::string& prefix) {
    std::vector<ManifestId> ids;
    for (const GroupId group : groups.all()) {
      const auto rows = groups.at(group).store().iterate(Table::other, metadata::keys::successor(prefix));
      for (rows->seek(prefix + '\0'); rows->valid(); rows->next()) ids.push_back(load_be64(rows->key().data() + prefix.size()));
    }
    return ids;
  }
  std::size_t queued() { return ids_under(metadata::keys::all_doomed()).size(); }
  std::vector<ManifestId> link_rows() { return ids_under(metadata::keys::all_links()); }

  std::uint64_t merges = 0;
};

}  // namespace gabion::metadata::test
