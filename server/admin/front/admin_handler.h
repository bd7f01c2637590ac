// The admin port: /metrics in Prometheus text, /health/live, /health/ready, /health/cluster and MinIO's aliases, which need no
// credentials, so that the port listens on loopback unless configured otherwise; and the admin API, which does.
#pragma once

#include "common/metrics.h"
#include "gateway/http/probes.h"

namespace gabion::serve {

class AdminHandler final : public gateway::http::Handler {
 public:
  // Requests to the admin API are `api`'s to authenticate and answer. All must outlive the handler.
  AdminHandler(const MetricsRegistry& metrics, bool local_metrics, gateway::http::Health health, gateway::http::Handler& api,
               gateway::http::Handler* tenant_metrics = nullptr)
      : metrics_(metrics), local_metrics_(local_metrics), health_(std::move(health)), api_(api),
        tenant_metrics_(tenant_metrics) {}
  task<void> handle(gateway::http::Exchange& exchange) override;

 private:
  const MetricsRegistry& metrics_;
  const bool local_metrics_;  // only this machine may read them
  const gateway::http::Health health_;
  gateway::http::Handler& api_;
  gateway::http::Handler* const tenant_metrics_;  // nullptr while the node starts
};

}  // namespace gabion::serve
