// AdminDialect answers MinIO's admin API on the S3 port, for `mc admin`, `mc quota` and MinIO's admin SDKs. It keeps no state:
// each command is authorized as the IAM actions that it amounts to, and changes the caller's tenant through iam::Accounts.
// See docs/reference/minio.md. Thread-safe; the services outlive it.
#pragma once

#include <functional>
#include <string>
#include <vector>
#include "common/ids.h"
#include "gateway/audit/trail.h"
#include "gateway/http/router.h"
#include "gateway/iam/passwords.h"
#include "gateway/iam_api/call.h"
#include "server/admin/admin_api.h"

namespace gabion::serve::mc {

struct Services {
  const gateway::iam::api::Backend& iam;
  gateway::iam::Passwords& passwords;
  AdminAnswers& admin;
  gateway::audit::Trail* audit;  // nullptr: there is no audit log
  std::string region;
  NodeId self;
  TimePoint started;
  std::function<bool(std::string_view host)> names_bucket;
  std::vector<std::string> event_targets;  // NAME:KIND
};

class AdminDialect final : public gateway::http::Route {
 public:
  explicit AdminDialect(Services services) : services_(std::move(services)) {}

  Match match(const gateway::http::RequestHead& head) const override;
  task<void> handle(gateway::http::Exchange& exchange) override;

 private:
  const Services services_;
};

}  // namespace gabion::serve::mc
