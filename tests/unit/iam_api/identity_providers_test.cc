#include "gateway/iam_api/identity_providers.h"

#include <catch2/catch_test_macros.hpp>

#include "tests/support/sim/sim.h"
#include "tests/support/helpers/web_token_signer.h"
#include "tests/unit/iam_api/documents.h"

namespace gabion::gateway::iam::api {
namespace {

using test::WebTokenSigner;

const std::string kIssuer = "https://id.example.com/realm";

struct ProvidersWorld {
  ProvidersWorld() {
    publish(signer);
    provider.url = kIssuer;
    provider.clients = {"app"};
  }
  void publish(const WebTokenSigner& from) { web.publish(kIssuer, from.key_set()); }
  std::string token(const std::string& more = R"("aud":"app")", const std::string& issuer = kIssuer) {
    const auto expires = std::to_string(sim.clock().wall() / 1'000'000 + 600);
    return signer.token(R"({"iss":")" + issuer + R"(","sub":"jo","exp":)" + expires + "," + more + "}");
  }
  void wait(Duration duration) { sim.run(sim.clock().sleep(duration)); }
  Result<WebToken> check(std::string text) { return sim.run(providers.check(std::move(text), provider)); }

  WebTokenSigner signer{WebTokenSigner::Kind::p256};
  test::Documents web;
  sim::SimWorld sim{1};
  IdentityProviders providers{web, sim.clock()};
  IdentityProvider provider;
};

TEST_CASE("a provider's token for a registered client is good until it expires") {
  ProvidersWorld world;
  const std::string token = world.token();
  CHECK(world.check(token)->subject == "jo");
  world.wait(std::chrono::seconds(599));
  CHECK(world.check(token).has_value());
  world.wait(std::chrono::seconds(1));
  CHECK(world.check(token).error().code == Errc::deadline);
}

TEST_CASE("tokens for other clients or from the future are refused") {
  ProvidersWorld world;
  CHECK(world.check(world.token(R"("aud":"other")")).error().code == Errc::invalid);
  CHECK(world.check(world.token(R"("aud":"app","azp":"other")")).error().code == Errc::invalid);
  CHECK(world.check(world.token(R"("aud":"app","nbf":1900000000)")).error().code == Errc::invalid);
}

TEST_CASE("the provider of a token that names another issuer is not asked") {
  ProvidersWorld world;
  CHECK(world.check(world.token(R"("aud":"app")", "https://id.example.com/other")).error().code == Errc::denied);
  CHECK(world.web.asked == 0);
}

TEST_CASE("nothing is said of a token that the provider has not signed") {
  ProvidersWorld world;
  const WebTokenSigner stranger(WebTokenSigner::Kind::p256);
  const std::string claims = R"({"iss":")" + kIssuer + R"(","sub":"jo",)";
  for (const char* more : {R"("aud":"app","exp":1900000000})", R"("aud":"other","exp":1900000000})", R"("aud":"app","exp":1})"}) {
    CHECK(world.check(stranger.token(claims + more)).error().code == Errc::denied);
  }
}

TEST_CASE("keys are asked for once, and again when a token names a new one") {
  ProvidersWorld world;
  REQUIRE(world.check(world.token()).has_value());
  REQUIRE(world.check(world.token()).has_value());
  CHECK(world.web.asked == 2);

  const WebTokenSigner next(WebTokenSigner::Kind::p256, "second");
  world.publish(next);
  const std::string token = next.token(R"({"iss":")" + kIssuer + R"(","sub":"jo","aud":"app","exp":1900000000})");
  CHECK_FALSE(world.check(token).has_value());  // whoever invents names of keys does not make us ask each time
  CHECK(world.web.asked == 2);
  world.wait(std::chrono::seconds(10));
  CHECK(world.check(token).has_value());
  CHECK(world.web.asked == 4);
  CHECK_FALSE(world.check(world.token()).has_value());  // the first key was withdrawn
}

TEST_CASE("good keys are kept for a day while their provider does not answer") {
  ProvidersWorld world;
  REQUIRE(world.check(world.token()).has_value());
  world.web.documents.clear();
  world.wait(std::chrono::seconds(10));
  const WebTokenSigner stranger(WebTokenSigner::Kind::p256, "invented");
  CHECK_FALSE(world.check(stranger.token(R"({"iss":")" + kIssuer + R"(","sub":"jo","aud":"app","exp":1900000000})")).has_value());
  CHECK(world.check(world.token()).has_value());
  world.wait(std::chrono::hours(2));
  const int asked = world.web.asked;
  CHECK(world.check(world.token()).has_value());
  CHECK(world.check(world.token()).has_value());
  CHECK(world.web.asked == asked + 1);
  world.wait(std::chrono::hours(22));
  CHECK(world.check(world.token()).error().code == Errc::unavailable);
}

TEST_CASE("tokens may be signed with longer digests and curves") {
  for (const auto kind : {WebTokenSigner::Kind::rsa, WebTokenSigner::Kind::p256}) {
    for (const unsigned bits : {384, 512}) {
      ProvidersWorld world;
      const WebTokenSigner signer(kind, "first", 2048, bits);
      world.publish(signer);
      CHECK(world.check(signer.token(R"({"iss":")" + kIssuer + R"(","sub":"jo","aud":"app","exp":1900000000})")).has_value());
      CHECK_FALSE(world.check(world.token()).has_value());
    }
  }
}

TEST_CASE("a provider that does not answer, or for another, is left alone for a moment") {
  ProvidersWorld world;
  world.web.documents[kIssuer + "/.well-known/openid-configuration"] = R"({"issuer":"https://evil.example.com","jwks_uri":"x"})";
  CHECK(world.check(world.token()).error().code == Errc::unavailable);
  world.publish(world.signer);
  CHECK(world.check(world.token()).error().code == Errc::unavailable);
  CHECK(world.web.asked == 1);
  world.wait(std::chrono::seconds(2));
  CHECK(world.check(world.token()).has_value());
}

}  // namespace
}  // namespace gabion::gateway::iam::api
