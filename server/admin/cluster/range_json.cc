#include "server/admin/cluster/range_json.h"

#include <fmt/format.h>

#include "common/bytes.h"
#include "server/admin/cluster/admin_json.h"

namespace gabion::serve {
namespace {

using boost::json::object;

doc::Boundary boundary_json(const BoundaryView& boundary) {
  doc::Boundary out;
  out.bucket = boundary.bucket;
  out.bucket_id = boundary.bucket_id;
  out.key = boundary.key;
  return out;
}

// A member that is not there stands for all there is.
void add_bounds(doc::Bounds& out, const std::optional<BoundaryView>& start, const std::optional<BoundaryView>& end) {
  if (start) out.start = boundary_json(*start);
  if (end) out.end = boundary_json(*end);
}

doc::Split split_item(const SplitView& split) {
  doc::Split out;
  out.group = split.child;
  out.from = split.parent;
  out.at = boundary_json(split.at);
  out.state = split.state;
  return out;
}

std::vector<std::string> member_names(const std::vector<NodeId>& nodes) {
  std::vector<std::string> names;
  names.reserve(nodes.size());
  for (const NodeId node : nodes) names.push_back(gabion::to_string(node));
  return names;
}

doc::RangePolicy policy_item(const RangePolicyView& policy) {
  return {policy.automatic, policy.split_bytes, policy.split_writes_per_second, policy.split_after_seconds};
}

// 0: the request does not have it.
Result<std::uint64_t> split_limit_in(const object& request, std::string_view name, std::uint64_t least, std::uint64_t most) {
  const auto* value = request.if_contains(name);
  if (value == nullptr) return std::uint64_t{0};
  boost::system::error_code code;
  const auto number = value->to_number<std::uint64_t>(code);
  if (!code && number >= least && number <= most) return number;
  return Error(Errc::invalid, fmt::format("\"{}\" must be a number from {} to {}", name, least, most));
}

doc::Range range_json(const RangeView& range) {
  doc::Range out;
  add_bounds(out, range.start, range.end);
  out.group = range.group;
  out.leader = range.leader == NodeId{} ? "" : gabion::to_string(range.leader);
  out.members = member_names(range.members);
  out.objects = range.objects;
  out.removing = range.removing;
  out.bytes = range.bytes;
  out.writes_per_second = range.writes_per_second;
  if (!range.moving_to.empty()) out.moving_to = member_names(range.moving_to);
  return out;
}

}  // namespace

object ranges_json(const RangesView& view) {
  doc::RangeList out;
  for (const RangeView& range : view.ranges) out.items.push_back(range_json(range));
  for (const SplitView& split : view.splits) out.splits.push_back(split_item(split));
  out.groups_max = view.groups_max;
  out.replicas_max = view.replicas_max;
  out.policy = policy_item(view.policy);
  return doc::write(out);
}

object split_json(const SplitView& split) { return doc::write(split_item(split)); }

object split_plan_json(const SplitPlan& plan) {
  doc::SplitRange range;
  add_bounds(range, plan.start, plan.end);
  range.objects = plan.objects;
  const doc::Split split = split_item(plan.split);
  return doc::write(doc::SplitPlan{{split.group, split.from, split.at}, plan.id, range, plan.groups_after, plan.groups_max});
}

object range_policy_json(const RangePolicyView& policy) { return doc::write(policy_item(policy)); }

object move_json(const MoveView& move) {
  return doc::write(doc::ReplicaMove{move.group, member_names(move.members), move.state});
}

Result<RangePolicyView> range_policy_wish_of(const object& request) {
  const auto* automatic = request.if_contains("automatic");
  if (automatic == nullptr || !automatic->is_bool()) return Error(Errc::invalid, "\"automatic\" must be true or false");
  RangePolicyView out;
  out.automatic = automatic->get_bool();
  TRY(out.split_bytes, split_limit_in(request, "splitBytes", 16 * KiB, 1024 * GiB));
  TRY(out.split_writes_per_second, split_limit_in(request, "splitWritesPerSecond", 10, 10'000'000));
  TRY(out.split_after_seconds, split_limit_in(request, "splitAfterSeconds", 1, std::uint64_t{7} * 86400));
  return out;
}

Result<SplitWish> split_wish_of(const object& request) {
  SplitWish out;
  const auto* bucket = request.if_contains("bucket");
  if (bucket == nullptr || !bucket->is_string() || bucket->get_string().empty()) {
    return Error(Errc::invalid, "\"bucket\" must be the name of a bucket");
  }
  out.bucket = bucket->get_string();
  const auto* key = request.if_contains("key");
  if (key != nullptr && !key->is_string()) return Error(Errc::invalid, "\"key\" must be a string");
  if (key != nullptr) out.key = key->get_string();
  return out;
}

}  // namespace gabion::serve
