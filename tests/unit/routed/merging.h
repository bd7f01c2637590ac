// Merges the ranges of a RoutedWorld with the real merger.
#pragma once

#include <chrono>
#include <utility>

#include "metadata/cluster/edit_state.h"
#include "metadata/cluster/merger.h"
#include "tests/unit/routed/routed_world.h"

namespace gabion::metadata::test {

class Merging {
 public:
  static constexpr Duration kMonth = std::chrono::hours(31 * 24);

  // Raises the level, and turns automatic ranges on.
  explicit Merging(RoutedWorld& w) : w_(w) {
    w_.upgrade();
    edit([](ClusterState& state) {
      state.mutable_range_policy()->set_automatic(true);
      for (std::uint32_t id = 1; id <= 3; ++id) {
        NodeInfo& node = *state.add_nodes();
        node.set_id(id);
        node.set_metadata(true);
      }
    });
  }

  // Every group is healthy and small.
  cluster::PlacementFacts facts() const {
    cluster::PlacementFacts out;
    out.up = {NodeId{1}, NodeId{2}, NodeId{3}};
    for (const GroupId group : w_.groups.all()) {
      out.groups[group].set_bytes(1000);
      for (const NodeId node : out.up) {
        auto& member = *out.groups[group].add_members();
        member.set_node(static_cast<std::uint32_t>(node));
        member.set_matched(1);
      }
    }
    return out;
  }

  // A month passes, in which the leftovers of splits and all journals are trimmed.
  void age() {
    edit([this](ClusterState& state) { cluster::date_ranges(state, w_.world.clock().wall()); });
    for (const GroupId group : w_.groups.all()) w_.groups.trim(group);
    w_.world.run_for(kMonth);
    trim_journals();
  }
  void trim_journals() {
    Command trim;
    trim.mutable_trim_journal()->set_before_us(w_.world.clock().wall());
    trim.mutable_trim_journal()->set_disks_before_us(w_.world.clock().wall());
    trim.mutable_trim_journal()->set_limit(1000);
    everywhere(trim);
  }

  // Empties the queues of maintenance, in a world without drives.
  void drain() {
    Command end;
    end.mutable_end_write()->set_before_us(UINT64_MAX);
    everywhere(end);
    for (const GroupId group : w_.groups.all()) drain(w_.groups.at(group));
  }

  // Until nothing more can be merged. Returns the number of ranges.
  int merge() {
    cluster::Merger merger(leader_.metadata(), w_.world.clock());
    while (w_.world.run(merger.advance(w_.groups.state(), facts())).value()) continue;
    const ClusterState state = w_.groups.state().state;
    for (const GroupId group : w_.groups.all()) {
      if (group != kRootGroup && cluster::find_range(state, group) == nullptr) w_.groups.drop(group);
    }
    w_.gateway.metadata().follow(w_.groups.state());
    return static_cast<int>(w_.groups.all().size());
  }
  int age_and_merge() {
    age();
    drain();
    return merge();
  }

 private:
  template <class Change>
  void edit(Change change) {
    const auto edited = [&change](ClusterState& state) -> Result<void> {
      change(state);
      return {};
    };
    REQUIRE(w_.world.run(cluster::edit_state(leader_.metadata(), Context(), edited)).has_value());
  }
  void everywhere(const Command& command) {
    for (const GroupId group : w_.groups.all()) {
      while (w_.groups.at(group).apply(command).more()) continue;
    }
  }
  static void drain(gabion::test::MemoryMetadata& group) {
    Command command;
    const auto repairs = reads::repairs(group.store(), {}, SIZE_MAX).value();
    for (const RepairIntent& intent : repairs) {
      command.mutable_finish_repair()->set_block(intent.block());
      *command.mutable_finish_repair()->mutable_shards() = intent.shards();
      group.apply(command);
    }
    const auto garbage = reads::doomed(group.store(), 0, SIZE_MAX).value();
    for (const Doomed& entry : garbage) {
      command.mutable_confirm_doomed()->add_manifests(entry.manifest());
      group.apply(command);
      command.mutable_finish_doomed()->add_erased(entry.manifest());
      group.apply(command);
    }
  }

  RoutedWorld& w_;
  GroupsGateway leader_{w_.world, w_.groups};
};

}  // namespace gabion::metadata::test
