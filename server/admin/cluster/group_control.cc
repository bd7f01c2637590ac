// The part of NodeClusterControl that transfers, splits and moves metadata groups.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "common/reasons.h"
#include "metadata/cluster/edit_state.h"
#include "server/admin/cluster/cluster_control.h"

namespace gabion::serve {
namespace {

namespace cluster = metadata::cluster;
using metadata::ClusterState;

constexpr Duration kLeaderPatience = std::chrono::seconds(3);

}  // namespace

// A new leader of group 0 needs a moment to learn the leaders of the other groups.
task<Result<RaftGroupView>> NodeClusterControl::led_group(Context ctx, std::uint32_t group) {
  const TimePoint give_up = std::min(ctx.deadline, options_.clock->now() + kLeaderPatience);
  for (;;) {
    CO_TRY(const auto groups, co_await raft(ctx));
    const auto known = std::find_if(groups.begin(), groups.end(), [group](const RaftGroupView& g) { return g.group == group; });
    if (known == groups.end()) co_return Error(Errc::not_found, fmt::format("there is no group {}", group));
    if (known->leader != NodeId{}) co_return *known;
    if (options_.clock->now() >= give_up) {
      co_return Error(Errc::unavailable, fmt::format("group {} has no leader now", group));
    }
    co_await options_.clock->sleep(std::chrono::milliseconds(100));
  }
}

task<Result<void>> NodeClusterControl::transfer(Context ctx, std::uint32_t group, NodeId to) {
  CO_TRY(const RaftGroupView known, co_await led_group(ctx, group));
  const auto& members = known.members;
  const auto member = std::find_if(members.begin(), members.end(), [to](const RaftMemberView& m) { return m.node == to; });
  if (member == members.end() || member->role != RaftRole::voter) {
    co_return Error(Errc::denied,
                    fmt::format("{} is not a voter of group {}; see: gabion admin raft status", gabion::to_string(to), group));
  }
  const auto is_unsound = [to](const NodeReport& report) { return report.node == to && report.up && report.lacks_sound_copy; };
  if (std::ranges::any_of(options_.reports(), is_unsound)) {
    co_return Error(Errc::denied,
                    fmt::format("{} has no sound copy of the metadata; see: gabion admin health", gabion::to_string(to)));
  }
  if (known.leader == self()) co_return co_await hand_over(ctx, group, to);
  boost::json::object body;
  body["group"] = group;
  body["to"] = gabion::to_string(to);
  CO_CHECK(co_await ask_node(ctx, known.leader, "self/transfer", std::move(body)));
  co_return Result<void>();
}

metadata::raft::RaftGroup* NodeClusterControl::own_group(std::uint32_t group) const {
  for (metadata::raft::RaftGroup* own : options_.groups()) {
    if (own->status().group == group) return own;
  }
  return nullptr;
}

task<Result<void>> NodeClusterControl::hand_over(Context ctx, std::uint32_t group, NodeId to) {
  metadata::raft::RaftGroup* const own = own_group(group);
  if (own == nullptr) co_return Error(Errc::not_found, fmt::format("this node is not a member of group {}", group));
  co_return co_await own->transfer(ctx, to);
}

task<Result<RangeFacts>> NodeClusterControl::range_facts(Context ctx, const ClusterState& state) {
  RangeFacts facts;
  CO_TRY(facts.buckets, co_await options_.metadata->buckets(ctx));
  facts.groups = group_views(state);
  facts.reports = options_.placement().groups;
  facts.removing = options_.removing(state);
  for (const auto& [group, counted] : co_await count(ctx, facts.groups)) facts.objects[group] = counted.objects;
  co_return facts;
}

task<Result<RangesView>> NodeClusterControl::ranges(Context ctx) {
  CO_TRY(const auto current, co_await options_.metadata->cluster_state(ctx));
  CO_TRY(const RangeFacts facts, co_await range_facts(ctx, current.state));
  co_return ranges_view(current.state, facts);
}

task<Result<SplitView>> NodeClusterControl::split(Context ctx, std::uint32_t child) {
  CO_TRY(const auto current, co_await options_.metadata->cluster_state(ctx));
  RangeFacts facts;
  CO_TRY(facts.buckets, co_await options_.metadata->buckets(ctx));
  facts.removing = options_.removing(current.state);
  co_return split_view(current.state, child, facts);
}

task<Result<SplitPlan>> NodeClusterControl::plan_split(Context ctx, SplitWish wish) {
  CO_TRY(const auto current, co_await options_.metadata->cluster_state(ctx));
  CO_TRY(const RangeFacts facts, co_await range_facts(ctx, current.state));
  CO_TRY(PlannedSplit planned_split, serve::plan_split(current.state, wish, facts));
  co_return std::move(planned_split.plan);
}

task<Result<SplitView>> NodeClusterControl::begin_split(Context ctx, SplitWish wish, std::string plan_id) {
  RangeFacts facts;
  CO_TRY(facts.buckets, co_await options_.metadata->buckets(ctx));
  SplitView split;
  const auto begin = [&](ClusterState& state) -> Result<void> {
    TRY(PlannedSplit planned_split, serve::plan_split(state, wish, facts));
    if (planned_split.plan.id != plan_id) {
      return Error(Errc::conflict, "the plan is stale: the ranges have changed; review the split again",
                   {.reason = std::string(kStalePlan)});
    }
    split = std::move(planned_split.plan.split);
    state = std::move(planned_split.state);
    return {};
  };
  CO_CHECK(co_await cluster::edit_state(*options_.metadata, ctx, begin));
  co_return split;
}

task<Result<RangePolicyView>> NodeClusterControl::set_range_policy(Context ctx, RangePolicyView wish) {
  const auto set = [wish](ClusterState& state) { return change_range_policy(state, wish); };
  CO_TRY(const auto changed, co_await cluster::edit_state(*options_.metadata, ctx, set));
  co_return range_policy_view(changed.state);
}

task<Result<MoveView>> NodeClusterControl::begin_move(Context ctx, std::uint32_t group, NodeId from, NodeId to) {
  const auto begin = [&](ClusterState& state) { return cluster::begin_move(state, options_.placement(), {group, from, to}); };
  CO_TRY(const auto changed, co_await cluster::edit_state(*options_.metadata, ctx, begin));
  co_return move_view(changed.state, group);
}

task<Result<MoveView>> NodeClusterControl::move(Context ctx, std::uint32_t group) {
  CO_TRY(const auto current, co_await options_.metadata->cluster_state(ctx));
  co_return move_view(current.state, group);
}

}  // namespace gabion::serve
