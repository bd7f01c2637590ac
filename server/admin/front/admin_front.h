// The admin API's side of HTTP: decides who asks, in one place and before anything else is looked at, reads the body, and hands
// the request to AdminApi. It lets in root and operators, admin keys for their permissions, and a tenant's administrators for its
// own usage and the limits within it. Requests are signed with SigV4 in the headers with the body's hash: a presigned URL, which
// may be passed around, is not enough to change a cluster. A request that changes something is taken once.
#pragma once

#include "common/clock.h"
#include "gateway/audit/trail.h"
#include "gateway/aws/authenticate.h"
#include "gateway/aws/replays.h"
#include "gateway/http/exchange.h"
#include "server/admin/admin_api.h"
#include "server/admin/front/permissions.h"

namespace gabion::serve {

// Thread-safe. All references must outlive it.
class AdminFront final : public gateway::http::Handler {
 public:
  // `tenants` serves only tenants' administrators, and has "/_account" before each path.
  enum class Audience { all, tenants };

  // `audit`: nullptr when there is no audit log.
  AdminFront(AdminAnswers& api, gateway::s3::CredentialSource& credentials, std::string region, Clock& clock,
             gateway::audit::Trail* audit = nullptr, Audience audience = Audience::all)
      : api_(api), source_(credentials), credentials_(credentials, clock), clock_(clock), audit_(audit), audience_(audience) {
    auth_.region = std::move(region);
    auth_.admits_suspended = true;
  }
  static bool serves(std::string_view path) { return path.starts_with("/admin/"); }
  task<void> handle(gateway::http::Exchange& exchange) override;

 private:
  std::string_view path_of(const gateway::http::RequestHead& head) const;
  bool changes_something(const gateway::http::RequestHead& head) const;
  task<Result<void>> authorize(gateway::http::Exchange& exchange, const gateway::s3::Authentication& sender);
  bool tenant_may_ask(const gateway::s3::Authentication& sender, const gateway::http::RequestHead& head) const;
  // The body when the request is allowed, is what was signed, and, if it changes something, was not seen before. Sets
  // `who` as soon as that is known.
  task<Result<std::string>> admitted(gateway::http::Exchange& exchange, gateway::s3::Authentication& who);
  task<AdminAnswer> answer(gateway::http::Exchange& exchange, AdminRequest request);
  // Into the audit log. An error: the answer must not be given, as its record is not durable.
  task<Result<void>> record(gateway::http::Exchange& exchange, const gateway::s3::Authentication& who, const std::string& body,
                            const AdminAnswer& answer);

  AdminAnswers& api_;
  gateway::s3::CredentialSource& source_;
  const WithAdminKeys credentials_;
  Clock& clock_;
  gateway::audit::Trail* const audit_;
  const Audience audience_;
  gateway::s3::AuthConfig auth_;
  gateway::s3::Replays replays_{2 * auth_.max_skew};  // from as far ahead of this clock to as far behind
};

}  // namespace gabion::serve
