// Authenticator finds the caller of a request by its Basic credentials, which are an access key and its secret. Thread-safe. The
// layer must outlive it.
#pragma once

#include "gateway/iam/throttle.h"
#include "gateway/webdav/request.h"

namespace gabion::gateway::webdav {

// Whether the client's connection is fit to carry a secret key.
bool protects_secrets(const http::RequestHead& head);

class Authenticator {
 public:
  explicit Authenticator(const objects::Layer& layer) : layer_(layer), throttle_(layer.clock()) {}

  // Sets the identity. Where the secret would travel unprotected, it fails with 403, so that no client is asked for one.
  task<Outcome<>> identify(Request& request);

 private:
  const objects::Layer& layer_;
  iam::SignInThrottle throttle_;
};

}  // namespace gabion::gateway::webdav
