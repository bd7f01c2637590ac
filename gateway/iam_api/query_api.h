// QueryApi answers AWS's query protocol for IAM and STS: a form that is posted to "/", or a query with Action and
// Version. Everything else goes on to the next handler. Each request is authenticated once, for the service that its action
// belongs to; then the caller's policies decide, then the action runs (actions.h).
// Thread-safe; everything handed in outlives it.
// Source: https://docs.aws.amazon.com/IAM/latest/UserGuide/programming.html
#pragma once

#include <string>

#include "gateway/aws/authenticate.h"
#include "gateway/aws/replays.h"
#include "gateway/http/exchange.h"
#include "gateway/iam_api/actions.h"
#include "gateway/iam_api/audited_call.h"

namespace gabion::gateway::iam::api {

class QueryApi final : public http::Handler {
 public:
  // On the admin port, who operates the cluster may add the parameter Tenant to an action of IAM, and acts as its root then.
  enum class Port { s3, admin };

  // `auth`: as for S3, since clients sign for the same region and clock.
  // `replays`: one for both ports.
  // `audit`: nullptr when there is no audit log.
  QueryApi(s3::AuthConfig auth, Backend backend, s3::Replays& replays, http::Handler& next, audit::Trail* audit = nullptr,
           Port port = Port::s3)
      : auth_(std::move(auth)), backend_(backend), replays_(replays), next_(next), audit_(audit), port_(port) {}

  // Not a coroutine, so that requests for S3 pay nothing for passing through.
  task<void> handle(http::Exchange& exchange) override {
    return is_query(exchange.head()) ? answer(exchange) : next_.handle(exchange);
  }

  static bool is_query(const http::RequestHead& head);

 private:
  task<void> answer(http::Exchange& exchange);
  task<ApiResult<std::string>> serve(http::Exchange& exchange, AuditedCall& audited);
  task<ApiResult<s3::Authentication>> identify(http::Exchange& exchange, const Action& action, std::string body);
  ApiResult<> take_once(const s3::Authentication& caller);
  task<ApiResult<IdentityPtr>> root_for(http::Exchange& exchange, const Action& action, s3::Authentication caller,
                                        std::string tenant);
  task<ApiResult<std::string>> run(http::Exchange& exchange, const Action& action, const Parameters& parameters,
                                   s3::Authentication caller);

  const s3::AuthConfig auth_;
  const Backend backend_;
  s3::Replays& replays_;
  http::Handler& next_;
  audit::Trail* const audit_;
  const Port port_;
};

}  // namespace gabion::gateway::iam::api
