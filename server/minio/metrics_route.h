// MetricsRoute serves this node's metrics at MinIO's paths of the S3 port, for the scrape configuration that `mc admin prometheus
// generate` prints. Thread-safe; what it is given outlives it.
#pragma once

#include <functional>
#include <string_view>
#include "common/clock.h"
#include "common/metrics.h"
#include "gateway/http/router.h"
#include "gateway/iam/credentials.h"

namespace gabion::serve::mc {

// Whether this is a JSON Web Token for Prometheus that has not expired, signed with the operator's secret key (HS512).
bool is_metrics_token(std::string_view token, const gateway::iam::CredentialSource& credentials, WallMicros now);

class MetricsRoute final : public gateway::http::Route {
 public:
  MetricsRoute(const MetricsRegistry& metrics, const gateway::iam::CredentialSource& credentials, Clock& clock, bool is_public,
               std::function<bool(std::string_view host)> names_bucket)
      : metrics_(metrics),
        credentials_(credentials),
        clock_(clock),
        is_public_(is_public),
        names_bucket_(std::move(names_bucket)) {}

  Match match(const gateway::http::RequestHead& head) const override;
  task<void> handle(gateway::http::Exchange& exchange) override;

 private:
  const MetricsRegistry& metrics_;
  const gateway::iam::CredentialSource& credentials_;
  Clock& clock_;
  const bool is_public_;
  const std::function<bool(std::string_view host)> names_bucket_;
};

}  // namespace gabion::serve::mc
