// /metrics/tenants on the admin port. Storage is that of the whole cluster; requests and traffic are what this node has counted
// since its start. It names tenants, so it needs an admin key with the permission `usage`, by HTTP Basic authentication.
// Thread-safe. What it is made from must outlive it.
#pragma once

#include "gateway/http/exchange.h"
#include "gateway/iam/directory.h"
#include "gateway/usage/meter.h"

namespace gabion::serve {

class TenantMetrics final : public gateway::http::Handler {
 public:
  struct Needs {
    metadata::Metadata& metadata;
    gateway::iam::Directory& directory;
    gateway::usage::Meter& meter;
    Clock& clock;
    Executor executor;  // for long work
  };
  explicit TenantMetrics(Needs needs) : needs_(std::move(needs)) {}

  task<void> handle(gateway::http::Exchange& exchange) override;

 private:
  bool is_allowed(const gateway::http::RequestHead& head) const;
  task<std::string> render(Context ctx) const;

  const Needs needs_;
};

}  // namespace gabion::serve
