// The guard of plans that give up drives.
#include <fmt/format.h>

#include "common/text.h"
#include "metadata/cluster/layout.h"
#include "server/admin/cluster/cluster_control.h"
#include "server/admin/health/redundancy.h"

namespace gabion::serve {
namespace {

constexpr Duration kLossCountTime = std::chrono::seconds(4);

bool is_given_up(const metadata::ClusterState& state, const metadata::DriveInfo& drive) {
  const metadata::NodeInfo* const node = metadata::cluster::find_node(state, NodeId{drive.node()});
  return drive.out() || node == nullptr || node->out();
}

std::set<DriveId> newly_given_up(const metadata::ClusterState& before, const metadata::ClusterState& after) {
  std::set<DriveId> ids;
  for (const metadata::DriveInfo& drive : after.drives()) {
    const DriveId id = DriveId::from_raw(drive.id()).value_or(DriveId{});
    const metadata::DriveInfo* const earlier = metadata::cluster::find_drive(before, id);
    if (is_given_up(after, drive) && earlier != nullptr && !is_given_up(before, *earlier)) ids.insert(id);
  }
  return ids;
}

}  // namespace

task<Result<void>> NodeClusterControl::check_data_loss(Context ctx, const metadata::ClusterState& before, const Change& change,
                                                       PlannedChange& planned) {
  const std::set<DriveId> drives = newly_given_up(before, planned.state);
  if (drives.empty() || !options_.count_losses) co_return Result<void>();
  // Those drives are down already, or hold nothing.
  CO_TRY(const ClusterView now, co_await view(ctx));
  if (readable_without(now, {}) == Readable::yes) co_return Result<void>();
  ctx.deadline = std::min(ctx.deadline, options_.clock->now() + kLossCountTime);
  const gateway::data::LossCount lost = co_await options_.count_losses(ctx, drives);
  if (lost.complete && lost.manifests == 0) co_return Result<void>();
  std::string effect =
      "objects may be lost: too many drives are down or incomplete, and the store is too large to count them here";
  if (lost.manifests != 0) {
    effect = fmt::format("{}{} objects or parts of objects ({}) cannot be rebuilt from the other drives, and would be lost",
                         lost.complete ? "" : "at least ", lost.manifests, format_size(lost.bytes));
  }
  if (!change.accept_data_loss) {
    co_return Error(Errc::denied, effect + ": bring back the nodes and drives that are down, or pass --accept-data-loss");
  }
  planned.plan.warnings.push_back(effect);
  co_return Result<void>();
}

}  // namespace gabion::serve
