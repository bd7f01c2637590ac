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

Result<void> check_may_stop(const ClusterView& view, NodeId node) {
  std::vector<std::string> reasons;
  for (StopObstacle& obstacle : stop_obstacles(view, {node})) reasons.push_back(std::move(obstacle.message));
  if (reasons.empty()) return {};
  return Error(Errc::denied, fmt::format("{} cannot stop now: {}", to_string(node), fmt::join(reasons, "; ")));
}

}  // namespace

task<Result<WallMicros>> NodeClusterControl::set_maintenance(Context ctx, NodeId node, std::uint64_t seconds) {
  for (int attempt = 0; attempt < kWindowAttempts; ++attempt) {
    CO_TRY(auto current, co_await options_.metadata->cluster_state(ctx));
    WallMicros until = 0;
    if (metadata::cluster::find_node(current.state, node) == nullptr) {
      co_return Error(Errc::not_found, fmt::format("there is no node {}", gabion::to_string(node)));
    }
    if (seconds == 0) {
      metadata::cluster::end_window(current.state, node);
    } else {
      CO_CHECK(metadata::cluster::begin_window(current.state, current.version, node, seconds, time_to_store(*options_.clock)));
      until = metadata::cluster::find_window(current.state, node)->until_us();
      CO_TRY(const ClusterView seen, co_await confirmed_view(ctx));
      CO_CHECK(check_may_stop(seen, node));
    }
    CO_TRY(const bool committed, co_await commit(ctx, std::move(current.state), current.version));
    if (committed) co_return until;
  }
  co_return Error(Errc::conflict, "the cluster kept changing during the check; try again");
}

}  // namespace gabion::serve
