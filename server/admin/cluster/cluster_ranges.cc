#include "server/admin/cluster/cluster_ranges.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "gateway/objects/names.h"
#include "metadata/cluster/range_policy.h"
#include "metadata/cluster/splits.h"

namespace gabion::serve {
namespace {

namespace cluster = metadata::cluster;
using metadata::ClusterState;
using metadata::GroupId;

BoundaryView boundary_view(const std::string& start, const RangeFacts& facts) {
  const cluster::Boundary boundary = cluster::boundary_of(start);
  const auto bucket = std::find_if(facts.buckets.begin(), facts.buckets.end(),
                                   [&](const metadata::Bucket& b) { return b.id() == boundary.bucket; });
  return {boundary.bucket, bucket == facts.buckets.end() ? std::string() : bucket->name(), boundary.key};
}

std::optional<BoundaryView> bound(const std::string& start, const RangeFacts& facts) {
  if (start.empty()) return std::nullopt;
  return boundary_view(start, facts);
}

bool is_removing(const RangeFacts& facts, GroupId group) {
  return std::find(facts.removing.begin(), facts.removing.end(), group) != facts.removing.end();
}

RangeView range_view(const cluster::KeyRange& range, const RangeFacts& facts) {
  RangeView out;
  out.start = bound(range.start, facts);
  out.end = bound(range.end, facts);
  out.group = range.group;
  out.removing = is_removing(facts, range.group);
  if (const auto counted = facts.objects.find(range.group); counted != facts.objects.end()) out.objects = counted->second;
  if (const auto report = facts.reports.find(range.group); report != facts.reports.end() && report->second.bytes() != 0) {
    out.bytes = report->second.bytes();
    out.writes_per_second = report->second.writes_per_second();
  }
  const auto group =
      std::find_if(facts.groups.begin(), facts.groups.end(), [&](const RaftGroupView& g) { return g.group == range.group; });
  if (group == facts.groups.end()) return out;
  out.leader = group->leader;
  for (const RaftMemberView& member : group->members) {
    if (member.role == RaftRole::voter) out.members.push_back(member.node);
  }
  return out;
}

SplitView pending_view(const metadata::PendingSplit& split, const RangeFacts& facts) {
  return {boundary_view(split.at(), facts), split.parent(), split.child(), SplitState::pending};
}

// Of the split alone: whatever else changes in the cluster meanwhile does not matter to it, as begin_split() looks again.
std::string plan_id(const metadata::PendingSplit& split) {
  const std::string text = fmt::format("split\n{}\n{}\n{}", split.parent(), split.child(), split.at());
  return hex_encode(as_bytes(sha256(as_bytes(text)))).substr(0, 12);
}

}  // namespace

RangesView ranges_view(const ClusterState& state, const RangeFacts& facts) {
  RangesView out;
  out.groups_max = cluster::kGroupsMax;
  out.replicas_max = cluster::kReplicasMax;
  out.policy = range_policy_view(state);
  for (const cluster::KeyRange& range : cluster::key_ranges(state)) out.ranges.push_back(range_view(range, facts));
  for (int i = 0; i < state.ranges_size(); ++i) {
    RangeView& view = out.ranges[static_cast<std::size_t>(i)];
    const std::vector<NodeId> wanted = cluster::wanted_members(state.ranges(i));
    if (cluster::is_moving(state.ranges(i))) view.moving_to = wanted;
    else if (view.members.empty()) view.members = wanted;  // it has no leader, and the operator must know which nodes to start
  }
  for (const metadata::PendingSplit& split : state.splits()) out.splits.push_back(pending_view(split, facts));
  return out;
}

Result<SplitView> split_view(const ClusterState& state, GroupId child, const RangeFacts& facts) {
  for (const metadata::PendingSplit& split : state.splits()) {
    if (split.child() == child) return pending_view(split, facts);
  }
  const auto ranges = cluster::key_ranges(state);
  for (std::size_t i = 1; i < ranges.size(); ++i) {
    if (ranges[i].group != child) continue;
    // What is before it is what it was split from, or was split from that since.
    const bool removing = is_removing(facts, child) || is_removing(facts, ranges[i - 1].group);
    return SplitView{boundary_view(ranges[i].start, facts), ranges[i - 1].group, child,
                     removing ? SplitState::removing : SplitState::done};
  }
  return Error(Errc::not_found, fmt::format("no split is creating group {}; see: gabion admin range ls", child));
}

RangePolicyView range_policy_view(const ClusterState& state) {
  const metadata::RangePolicy policy = cluster::range_policy(state);
  return {policy.automatic(), policy.split_bytes(), policy.split_writes_per_second(), policy.split_after_seconds()};
}

Result<void> change_range_policy(ClusterState& state, const RangePolicyView& wish) {
  metadata::RangePolicy& policy = *state.mutable_range_policy();
  policy.set_automatic(wish.automatic);
  if (wish.split_bytes != 0) policy.set_split_bytes(wish.split_bytes);
  if (wish.split_writes_per_second != 0) policy.set_split_writes_per_second(wish.split_writes_per_second);
  if (wish.split_after_seconds != 0) policy.set_split_after_seconds(wish.split_after_seconds);
  return {};
}

Result<MoveView> move_view(const ClusterState& state, GroupId group) {
  const metadata::RangeInfo* const range = cluster::find_range(state, group);
  if (range == nullptr && group == metadata::kRootGroup) return MoveView();
  if (range == nullptr) return Error(Errc::not_found, fmt::format("there is no group {}; see: gabion admin range ls", group));
  return MoveView{group, cluster::wanted_members(*range), cluster::is_moving(*range) ? MoveState::moving : MoveState::done};
}

Result<PlannedSplit> plan_split(const ClusterState& state, const SplitWish& wish, const RangeFacts& facts) {
  const auto bucket = std::find_if(facts.buckets.begin(), facts.buckets.end(),
                                   [&](const metadata::Bucket& b) { return b.name() == wish.bucket; });
  if (bucket == facts.buckets.end()) return Error(Errc::not_found, fmt::format("there is no bucket '{}'", wish.bucket));
  if (wish.key.size() > gateway::objects::kKeyBytesMax || wish.key.find('\0') != wish.key.npos) {
    return Error(Errc::invalid, fmt::format("invalid object key: a key has at most {} bytes and no NUL byte",
                                            gateway::objects::kKeyBytesMax));
  }
  PlannedSplit out;
  out.state = state;
  TRY(const metadata::PendingSplit split, cluster::begin_split(out.state, cluster::boundary_at(bucket->id(), wish.key)));
  SplitPlan& plan = out.plan;
  plan.id = plan_id(split);
  plan.split = pending_view(split, facts);
  for (const cluster::KeyRange& range : cluster::key_ranges(state)) {
    if (range.group != split.parent()) continue;
    const RangeView parent = range_view(range, facts);
    plan.start = parent.start;
    plan.end = parent.end;
    plan.objects = parent.objects;
  }
  plan.groups_after = static_cast<int>(cluster::key_ranges(out.state).size()) + out.state.splits_size();
  plan.groups_max = cluster::kGroupsMax;
  return out;
}

}  // namespace gabion::serve
