// SwiftHandler answers the Swift API's requests for accounts, containers, objects and /info, through the object layer. Sign-in,
// TempURL, CORS, static web and bulk operations are in front of it (web/api.h).
// Thread-safe. Everything that it is given must outlive it.
#pragma once

#include <functional>

#include "gateway/swift/errors.h"
#include "gateway/swift/service.h"
#include "gateway/swift/swift_metrics.h"
#include "gateway/swift/web/api.h"

namespace gabion::gateway::swift {

class Request;

class SwiftHandler final : public Api {
 public:
  SwiftHandler(Service service, SwiftMetrics& metrics) : service_(service), metrics_(metrics) {}

  task<void> handle(http::Exchange& exchange) override { return handle_granted(exchange, Grant()); }
  task<void> handle_granted(http::Exchange& exchange, Grant grant) override;
  task<Result<StoredSettings>> settings(Context ctx, std::string account, std::string container) override;

 private:
  task<Outcome<>> serve(Request& request, const Grant& grant) const;
  task<Outcome<>> identify(Request& request, const Grant& grant) const;

  const Service service_;
  SwiftMetrics& metrics_;
};

}  // namespace gabion::gateway::swift
