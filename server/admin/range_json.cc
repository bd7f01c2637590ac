#include "server/admin/range_json.h"

#include <fmt/format.h>

#include "server/admin/admin_json.h"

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

doc::Range range_json(const RangeView& range) {
  doc::Range out;
  add_bounds(out, range.start, range.end);
  out.group = range.group;
  out.leader = range.leader == NodeId{} ? "" : gabion::to_string(range.leader);
  for (const NodeId member : range.members) out.members.push_back(gabion::to_string(member));
  out.objects = range.objects;
  out.removing = range.removing;
  return out;
}

}  // namespace

object ranges_json(const RangesView& view) {
  doc::RangeList out;
  for (const RangeView& range : view.ranges) out.items.push_back(range_json(range));
  for (const SplitView& split : view.splits) out.splits.push_back(split_item(split));
  out.groups_max = view.groups_max;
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
