#include "metadata/cluster/level_change.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "metadata/cluster/each_group.h"
#include "metadata/cluster/edit_state.h"
#include "metadata/cluster/splits.h"
#include "metadata/cluster/survival.h"
#include "metadata/state/replay_levels.h"

namespace gabion::metadata::cluster {
namespace {

// A migration re-encodes nothing by itself. Codes that were chosen without a rule stay until an operator sets a class or the
// rule.
void hold_codes(ClusterState& state) {
  const std::vector<std::size_t> nodes = drives_by_domain(state, ring::kNodeHeight);
  const bool fails_a_node =
      nodes.size() >= kDomainsForQuorum && !can_survive(nodes, {state.data_shards(), state.parity_shards()});
  state.set_codes_held(fails_a_node || rule_of(state) >= ring::kDomainHeight);
}

task<Result<void>> commit_step(Metadata& metadata, Context ctx, GroupId group, Command command) {
  command.set_group(group);
  const auto result = co_await metadata.commit(ctx, std::move(command));
  if (!result) co_return result.error().within(fmt::format("group {}", group));
  if (result->outcome() == APPLIED) co_return Result<void>();
  co_return Error(Errc::internal, fmt::format("group {} rejected the change: {}", group, Outcome_Name(result->outcome())));
}

// The source of a pending merge rejects every read as moved, but only once it has confirmed its leader. It accepts RaiseLevel.
task<Result<void>> check_answers(Metadata& metadata, Context ctx, GroupId group) {
  std::vector<ManifestId> any = {manifest_id(group, 1)};
  const auto read = co_await metadata.live_manifests(ctx, group, std::move(any));
  if (!read && read.error().code != Errc::moved) co_return read.error().within(fmt::format("group {}", group));
  co_return Result<void>();
}

}  // namespace

void announce_level(ClusterState& state, Level level) {
  if (state.level() < kLevelSurvival) hold_codes(state);
  state.set_level(std::max(state.level(), level));
}

// A group that is split off meanwhile is either found in the next round, or was cloned from a parent that already had the level.
task<Result<void>> raise_level(Metadata& metadata, Context ctx, Level level) {
  Command raise;
  raise.mutable_raise_level()->set_level(level);
  for (std::set<GroupId> raised;;) {
    CO_TRY(std::vector<GroupId> groups, co_await metadata.groups(ctx));
    std::erase_if(groups, [&](GroupId group) { return !raised.insert(group).second; });
    if (groups.empty()) break;
    CO_CHECK(co_await for_each_group(std::move(groups), [&](GroupId group) { return commit_step(metadata, ctx, group, raise); }));
  }
  const auto announce = [level](ClusterState& state) -> Result<void> {
    announce_level(state, level);
    return {};
  };
  CO_CHECK(co_await edit_state(metadata, ctx, announce));
  co_return Result<void>();
}

task<Result<void>> migrate(Metadata& metadata, Context ctx) {
  CO_TRY(const auto current, co_await metadata.cluster_state(ctx));
  std::vector<GroupId> groups;
  for (const KeyRange& range : key_ranges(current.state)) groups.push_back(range.group);
  CO_CHECK(co_await for_each_group(std::move(groups), [&](GroupId group) { return check_answers(metadata, ctx, group); }));
  // The child of a pending split exists only once its parent has applied the split. The splitter does the rest later.
  for (const PendingSplit& split : current.state.splits()) {
    Command command;
    command.mutable_split_range()->set_at(split.at());
    command.mutable_split_range()->set_child(split.child());
    CO_CHECK(co_await commit_step(metadata, ctx, split.parent(), std::move(command)));
  }
  co_return co_await raise_level(metadata, ctx, kOldestServedLevel);
}

}  // namespace gabion::metadata::cluster
