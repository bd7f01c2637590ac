// Exports the cluster's health as gabion_health_problems. Only the leader of group 0 knows it, and evaluates it in the
// background, so that a scrape never waits for the metadata. What it is given outlives it; call stop() before destruction.
#pragma once

#include <map>

#include "common/background.h"
#include "common/metrics.h"
#include "server/admin/admin_api.h"

namespace gabion::serve {

class HealthMetric {
 public:
  HealthMetric(ClusterControl& control, Clock& clock, MetricsRegistry& registry);

  void start(const Executor& executor);
  task<void> stop() { return background_.stop(); }

 private:
  task<void> cycle();
  void publish(const std::vector<Problem>& found);

  ClusterControl& control_;
  Clock& clock_;
  MetricsRegistry& registry_;
  gateway::data::Background background_;
  // Used by cycle() alone.
  std::map<std::string, Gauge> series_;  // by labels. A problem that has ended stays, with 0
  TimePoint next_ = TimePoint::min();
};

}  // namespace gabion::serve
