#include "gateway/iam_api/session_token.h"

#include <catch2/catch_test_macros.hpp>

namespace gabion::gateway::iam::api {
namespace {

TEST_CASE("a session token says to those with the master key what it was given, and to nobody else anything") {
  SeededRng rng(1);
  const SecretKey master = SecretKey::random(rng);
  SessionClaims claims;
  claims.set_kind(SessionClaims::ROLE);
  claims.set_tenant("acme");
  claims.set_secret_key("a secret");
  claims.add_policies("{}");
  const std::string token = seal_session(session_key(master), claims, rng).value();
  CHECK(open_session(session_key(master), token)->SerializeAsString() == claims.SerializeAsString());
  CHECK(token != seal_session(session_key(master), claims, rng).value());

  CHECK(open_session(session_key(SecretKey::random(rng)), token).error().code == Errc::denied);
  for (std::size_t at = 0; at < token.size(); ++at) {
    std::string changed = token;
    changed[at] = changed[at] == 'A' ? 'B' : 'A';
    CHECK_FALSE(open_session(session_key(master), changed).has_value());
  }
  for (const std::string_view other : {"", "AAAA", "no token", "rO0ABQ=="}) {
    CHECK_FALSE(open_session(session_key(master), other).has_value());
  }
}

TEST_CASE("a session whose policies do not fit into a header is refused") {
  SeededRng rng(1);
  SessionClaims claims;
  claims.add_policies(std::string(kSessionTokenBytesMax, ' '));
  CHECK(seal_session(session_key(SecretKey::random(rng)), claims, rng).error().code == Errc::too_large);
}

}  // namespace
}  // namespace gabion::gateway::iam::api
