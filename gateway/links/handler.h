// Handler serves the requests under /_s/ on the S3 port. Thread-safe. The service must outlive it, and it must outlive the
// registry that it is added to.
#pragma once

#include <array>
#include <functional>
#include <string_view>
#include <vector>

#include "common/metrics.h"
#include "gateway/http/router.h"

namespace gabion::gateway::links {

struct Service;

class Handler final : public http::Route {
 public:
  Handler(const Service& service, std::function<bool(std::string_view host)> names_bucket);

  void register_in(MetricsRegistry& registry) const;
  Match match(const http::RequestHead& head) const override;
  task<void> handle(http::Exchange& connection) override;

 private:
  const Service& service_;
  const std::function<bool(std::string_view host)> names_bucket_;
  std::vector<std::array<Counter, 4>> requests_;  // by route and then for other requests; by class of status, from 2xx
  Counter wrong_codes_, bytes_in_, bytes_out_;
};

}  // namespace gabion::gateway::links
