// Request is a client's request below /v1 while the front works on it. It belongs to the request's task.
#pragma once

#include <optional>
#include <string_view>

#include "gateway/iam/directory.h"
#include "gateway/swift/auth/authenticator.h"
#include "gateway/swift/web/api.h"
#include "gateway/swift/web/responder.h"
#include "gateway/swift/web/target.h"

namespace gabion::gateway::swift::front {

// All of them outlive the front.
struct Services {
  const Site& site;
  Api& api;
  const Authenticator& authenticator;
  iam::Directory& directory;
};

struct Request {
  // Passes `subrequest` to the core, with the grant if there is one.
  task<void> send(http::Exchange& subrequest) const {
    return grant ? services.api.handle_granted(subrequest, *grant) : services.api.handle(subrequest);
  }
  task<Result<StoredSettings>> settings() const {
    return services.api.settings(services.site.with_deadline(exchange.context()), path.account, path.container);
  }
  Responder responder(std::string_view operation) const {
    Responder out(services.site, exchange, operation);
    out.realm = path.account;
    return out;
  }
  const http::RequestHead& head() const { return exchange.head(); }

  const Services& services;
  http::Exchange& exchange;
  const Path& path;
  const Query& query;
  std::string_view client_path;  // as the client sent it, before domain remapping
  std::optional<Grant> grant;
};

inline std::string_view setting(const StoredSettings::Values& values, std::string_view name) {
  const auto found = values.find(name);
  return found == values.end() ? std::string_view() : found->second;
}

}  // namespace gabion::gateway::swift::front
