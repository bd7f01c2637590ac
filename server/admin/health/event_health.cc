#include "server/admin/health/event_health.h"

#include <fmt/format.h>

#include "gateway/upkeep/notifications.pb.h"
#include "server/admin/cluster_view.h"

namespace gabion::serve {

task<Result<boost::json::object>> EventHealth::answer(Context, std::string, std::string path, boost::json::object) {
  co_return Error(Errc::not_found, "there is no route " + path);
}

task<Result<void>> EventHealth::report(Context ctx, ClusterView& view) {
  for (const std::string& target : targets_) {
    CO_TRY(const auto records,
           co_await records_.read<gateway::upkeep::DeliveryStatus>(ctx, fmt::format("events/{}/status", target)));
    if (records.empty()) continue;
    const auto& status = records.front().value;
    const std::string node = to_string(NodeId{status.node()});
    if (!status.failure().empty()) {
      view.reported.push_back({Health::warn, "EVENTS_FAILING",
                               fmt::format("{} cannot deliver events to {}: {}", node, target, status.failure()),
                               "remove the cause; events wait for up to a week, and delivery resumes by itself"});
    }
    if (!status.lost_bucket().empty()) {
      view.reported.push_back(
          {Health::warn, "EVENTS_LOST",
           fmt::format("events for {} expired before they were delivered, most recently of the bucket {}", target,
                       status.lost_bucket()),
           fmt::format("have the consumer list the buckets that the log of {} names, then restart that node", node)});
    }
  }
  co_return Result<void>();
}

}  // namespace gabion::serve
