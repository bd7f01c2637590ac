// `gabion admin node maintenance`: the check that a node may stop and its reservation are one change of the cluster's state.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "common/time_judge.h"
#include "metadata/cluster/absences.h"
#include "server/admin/cluster/cluster_control.h"
#include "server/admin/health/ok_to_stop.h"

namespace gabion::serve {
namespace {

constexpr int kWindowAttempts = 5;

Result<void> check_may_stop(const ClusterView& view, const std::vector<NodeId>& nodes) {
  std::vector<std::string> reasons;
  for (StopObstacle& obstacle : stop_obstacles(view, nodes)) reasons.push_back(std::move(obstacle.message));
  if (reasons.empty()) return {};
  return Error(Errc::denied, fmt::format("{} cannot stop now: {}", metadata::cluster::names_of(nodes), fmt::join(reasons, "; ")));
}

// Gives the end of the windows; 0: they have been ended.
Result<WallMicros> set_windows(metadata::Metadata::VersionedClusterState& current, const std::vector<NodeId>& nodes,
                               std::uint64_t seconds, WallMicros now) {
  for (const NodeId node : nodes) {
    if (metadata::cluster::find_node(current.state, node) == nullptr) {
      return Error(Errc::not_found, fmt::format("there is no node {}", gabion::to_string(node)));
    }
    if (seconds == 0)
      metadata::cluster::end_window(current.state, node);
    else
      TRY_OK(metadata::cluster::begin_window(current.state, current.version, node, seconds, now));
  }
  return seconds == 0 ? WallMicros{0} : metadata::cluster::find_window(current.state, nodes.front())->until_us();
}

}  // namespace

task<Result<WallMicros>> NodeClusterControl::set_maintenance(Context ctx, std::vector<NodeId> nodes, std::uint64_t seconds) {
  for (int attempt = 0; attempt < kWindowAttempts; ++attempt) {
    CO_TRY(auto current, co_await options_.metadata->cluster_state(ctx));
    CO_TRY(const WallMicros until, set_windows(current, nodes, seconds, time_to_store(*options_.clock)));
    if (seconds != 0) {
      CO_TRY(const ClusterView seen, co_await confirmed_view(ctx));
      CO_CHECK(check_may_stop(seen, nodes));
    }
    CO_TRY(const bool committed, co_await commit(ctx, std::move(current.state), current.version));
    if (committed) co_return until;
  }
  co_return Error(Errc::conflict, "the cluster kept changing during the check; try again");
}

}  // namespace gabion::serve
