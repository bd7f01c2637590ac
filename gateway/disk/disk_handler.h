// DiskHandler answers the disk API under /_disk/. Thread-safe. Everything that it is given must outlive it.
#pragma once

#include <array>
#include <functional>
#include <string_view>
#include <vector>

#include "common/metrics.h"
#include "gateway/disk/routes.h"
#include "gateway/files/rewind.h"
#include "gateway/http/router.h"

namespace gabion::gateway::disk {

class DiskHandler final : public http::Route {
 public:
  struct Options {
    Options() = default;

    s3::AuthConfig auth;
    std::function<bool(std::string_view host)> names_bucket;  // true if the host is an S3 bucket or website
    QuotaOf quota_of;
  };

  DiskHandler(const objects::Layer& layer, const iam::api::Backend& accounts, links::Links& links, usage::Books& approvals,
              favorites::Store& favorites, moves::Mover& mover, Options options);

  // The handler must outlive the registry's last use.
  void register_in(MetricsRegistry& registry) const;

  Match match(const http::RequestHead& head) const override;
  task<void> handle(http::Exchange& connection) override;

 private:
  struct Counts {
    std::array<Counter, 4> requests;  // 2xx, 3xx, 4xx, 5xx
    Histogram latency;
  };

  task<Outcome<>> serve(Request& request) const;
  task<Outcome<>> identify(Request& request) const;

  Options options_;
  files::RewindBudget rewinds_;
  const Service service_;
  std::vector<Counts> counts_;  // in the order of all_routes(), and one more for other requests
};

}  // namespace gabion::gateway::disk
