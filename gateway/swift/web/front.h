// Front is the route of the Swift API on the S3 port. It passes ordinary requests straight to the core (api.h), and serves the
// others through subrequests. Thread-safe.
#pragma once

#include "gateway/http/router.h"
#include "gateway/swift/web/request.h"

namespace gabion::gateway::swift::front {

class Front final : public http::Route {
 public:
  explicit Front(Services services) : services_(services) {}

  Match match(const http::RequestHead& head) const override;
  task<bool> decide(const http::Exchange& exchange) override;
  task<void> handle(http::Exchange& exchange) override;

 private:
  bool needs_cname_lookup(const http::RequestHead& head) const;
  Match match_known_host(const http::RequestHead& head) const;
  task<void> serve_remapped(http::Exchange& exchange, std::string root);
  task<void> serve(http::Exchange& exchange, std::string_view client_path);
  task<void> serve_fixed_page(http::Exchange& exchange);

  const Services services_;
};

// Whether a path such as /v1/data may be a key in the S3 bucket that the Host names, as in BUCKET.localhost.
bool may_be_s3_key(const http::RequestHead& head);

}  // namespace gabion::gateway::swift::front
