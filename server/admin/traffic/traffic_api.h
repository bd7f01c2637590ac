// The part of the admin API about recent requests, latency and throughput. Every node samples its own metrics. The node that gets
// a request asks the others and adds up their rates. Thread-safe; what it is made from must outlive it.
#pragma once

#include <boost/json/object.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "common/metrics.h"
#include "metadata/metadata.h"
#include "server/admin/admin_api.h"
#include "server/admin/operation.h"
#include "server/admin/traffic/traffic_history.h"

namespace gabion::serve {

// What a node reports to another. Absent if the text is malformed.
std::optional<TrafficRates> read_traffic_rates(std::string_view text, TrafficSteps steps);

class TrafficApi {
 public:
  TrafficApi(metadata::Metadata& metadata, const ClusterControl& control, AskNode ask, Clock& clock)
      : metadata_(metadata), control_(control), ask_(std::move(ask)), clock_(clock) {}

  // Every kTrafficInterval.
  task<Result<void>> sample(const MetricsRegistry& metrics);

  AdminRoutes routes();

 private:
  AdminResult answer(AdminCall call);
  AdminResult answer_node(boost::json::object body) const;
  // Absent if the node does not answer.
  task<std::optional<TrafficRates>> rates_of(Context ctx, NodeId node, TrafficSteps steps);

  metadata::Metadata& metadata_;
  const ClusterControl& control_;
  const AskNode ask_;
  Clock& clock_;
  TrafficHistory history_;
};

}  // namespace gabion::serve
