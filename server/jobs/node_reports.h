// NodeReports is what of a gateway has reports written into buckets: access logs, which it collects itself, and inventories.
// It has a thread for that, which gives way to all other. Everything handed in outlives it.
#pragma once

#include "common/ids.h"
#include "gateway/reports/inventories.h"
#include "gateway/reports/log_carrier.h"
#include "gateway/reports/log_keeper.h"
#include "server/config/config.h"
#include "server/config/threads.h"
#include "server/process/services.h"

namespace gabion::serve {

class NodeReports {
 public:
  struct ReportsNeeds {
    const Config& config;
    ClusterId cluster;
    NodeId self{};
    metadata::Metadata& metadata;
    gateway::data::DataStore& data;
    Clock& clock;
    Rng& rng;
    OpaqueIds version_ids;
  };
  // `deliver` is called after the start alone.
  NodeReports(const ReportsNeeds& needs, gateway::reports::Deliver deliver);

  gateway::objects::AccessLog& access_log() { return access_log_; }
  void add_to(MetricsRegistry& registry) const;
  void add_to(Services& services);

 private:
  gateway::objects::AccessLog access_log_;
  gateway::usage::Books books_;
  gateway::reports::LogKeeper keeper_;
  gateway::reports::LogCarrier carrier_;
  gateway::reports::Inventories inventories_;
  IoThread thread_;
};

}  // namespace gabion::serve
