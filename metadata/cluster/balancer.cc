#include "metadata/cluster/balancer.h"

#include <algorithm>
#include <string>
#include <utility>

#include "common/log.h"
#include "metadata/cluster/placement.h"
#include "metadata/cluster/splits.h"

namespace gabion::metadata::cluster {
namespace {

constexpr Duration kBalanceInterval = std::chrono::seconds(2);
constexpr Duration kBusyBalanceInterval = std::chrono::milliseconds(250);
constexpr Duration kBalancePatience = std::chrono::seconds(5);

}  // namespace

task<void> Balancer::run() {
  while (!stopping_) {
    Result<bool> busy = false;
    if (options_.leads()) busy = co_await look();
    if (!busy) LOG(debug, "cluster", "cannot plan the ranges now", field("error", busy.error().message));
    co_await stopping_.sleep(*options_.clock, busy && *busy ? kBusyBalanceInterval : kBalanceInterval);
  }
}

task<Result<bool>> Balancer::look() {
  Context ctx;
  ctx.deadline = options_.clock->now() + kBalancePatience;
  CO_TRY(auto current, co_await options_.metadata->cluster_state(lagging(ctx)));
  PlacementFacts facts = placement_facts(options_.nodes());
  const std::vector<std::string> changes = plan_ranges(current.state, facts);
  if (changes.empty()) {
    const bool busy = !current.state.splits().empty() || std::ranges::any_of(current.state.ranges(), is_moving);
    CO_TRY(const bool merges, co_await merger_.advance(std::move(current), std::move(facts)));
    co_return busy || merges;
  }
  Command command;
  *command.mutable_set_cluster_state()->mutable_state() = std::move(current.state);
  command.mutable_set_cluster_state()->set_expected_version(current.version);
  CO_TRY(const CommandResult result, co_await options_.metadata->commit(ctx, std::move(command)));
  if (result.outcome() != APPLIED) co_return true;  // another change came first
  for (const std::string& change : changes) LOG(info, "cluster", "the placement of ranges changed", field("change", change));
  co_return true;
}

}  // namespace gabion::metadata::cluster
