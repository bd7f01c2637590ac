// SignIn is the route that issues tokens: auth v1 below /auth, and the built-in Keystone endpoint below /v3. Every attempt is
// audited. Thread-safe. Everything it is given must outlive it.
#pragma once

#include <string>

#include "gateway/http/router.h"
#include "gateway/iam/throttle.h"
#include "gateway/swift/auth/tokens.h"
#include "gateway/swift/web/responder.h"

namespace gabion::gateway::swift {

class SignIn final : public http::Route {
 public:
  SignIn(const front::Site& site, const Tokens& tokens) : site_(site), tokens_(tokens), throttle_(site.clock) {}

  Match match(const http::RequestHead& head) const override;
  task<void> handle(http::Exchange& exchange) override;

 private:
  task<Result<void>> serve_v1(front::Responder& responder);
  task<Result<void>> serve_v3(front::Responder& responder);
  task<Result<void>> issue_v3(front::Responder& responder);
  task<Result<void>> describe_v3(front::Responder& responder, std::string_view path);
  task<Result<Token>> check_secret(front::Responder& responder, std::string user, std::string secret);
  task<Result<Token>> check_token(front::Responder& responder, std::string_view text);
  task<Result<std::string>> issue(front::Responder& responder, Token token, int status);

  const front::Site& site_;
  const Tokens& tokens_;
  iam::SignInThrottle throttle_;
};

}  // namespace gabion::gateway::swift
