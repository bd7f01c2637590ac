// Signer signs requests with SigV4 and the credentials of a console session. For one request; its arguments must outlive it.
#pragma once

#include <string>
#include <string_view>

#include "gateway/console/errors.h"
#include "gateway/console/sign_in.h"
#include "gateway/http/exchange.h"

namespace gabion::gateway::console {

class Signer {
 public:
  Signer(const Visitor& visitor, std::string_view region, iam::Service service, WallMicros now);

  // Adds the headers of a signature over all headers and the body.
  Outcome<> sign(http::RequestHead& head, std::string_view body) const;
  // Adds a signature to the query of the target, which has one already. `head` has only the Host header.
  Outcome<> presign(http::RequestHead& head, std::uint64_t seconds) const;

 private:
  Outcome<std::string> signature(const http::RequestHead& head, std::string_view headers, std::string_view payload_hash) const;

  const Visitor& visitor_;
  const std::string_view region_, service_;
  const std::string timestamp_, date_, scope_;
};

}  // namespace gabion::gateway::console
