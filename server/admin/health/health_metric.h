// Exports the cluster's health as gabion_health_problems. Only the leader of group 0 knows it, and evaluates it in the
// background, so that a scrape never waits for the metadata. What it is given outlives it; call stop() before destruction.
#pragma once

#include <map>

#include "common/metrics.h"
#include "common/periodic.h"
#include "server/admin/admin_api.h"

namespace gabion::serve {

class HealthMetric final : public Periodic {
 public:
  HealthMetric(ClusterControl& control, Clock& clock, MetricsRegistry& registry);

  void start(const Executor& executor) override;

 private:
  task<Result<void>> step(Context ctx) override;
  void elsewhere() override { publish({}); }
  void publish(const std::vector<Problem>& found);

  ClusterControl& control_;
  Clock& clock_;
  MetricsRegistry& registry_;
  // Used by step() alone.
  std::map<std::string, Gauge> series_;  // by labels. A problem that has ended stays, with 0
};

}  // namespace gabion::serve
