#include "gateway/iam_api/web_token.h"

#include <catch2/catch_test_macros.hpp>

#include "tests/support/helpers/web_token_signer.h"

namespace gabion::gateway::iam::api {
namespace {

using test::WebTokenSigner;

const std::string kClaims = R"({"iss":"https://id.example.com","sub":"jo","aud":["app","other"],"exp":2000000000,"nbf":1.5})";

TEST_CASE("a token is what its provider has signed") {
  for (const auto kind : {WebTokenSigner::Kind::rsa, WebTokenSigner::Kind::p256}) {
    const WebTokenSigner provider(kind);
    const WebTokenSigner stranger(kind);
    const auto token = WebToken::parse(provider.token(kClaims));
    REQUIRE(token.has_value());
    CHECK(token->issuer == "https://id.example.com");
    CHECK(token->subject == "jo");
    CHECK(token->audiences == std::vector<std::string>{"app", "other"});
    CHECK(token->expires_us == 2'000'000'000'000'000);
    CHECK(token->not_before_us == 1'500'000);
    CHECK(WebKeys::parse(provider.key_set())->verify(*token));
    CHECK(WebKeys::parse(stranger.key_set())->verify(*token).error().code == Errc::denied);

    WebToken changed = *token;
    changed.signed_text.back() ^= 1;
    CHECK_FALSE(WebKeys::parse(provider.key_set())->verify(changed));
    changed = *token;
    changed.signature.pop_back();
    CHECK_FALSE(WebKeys::parse(provider.key_set())->verify(changed));
    changed.signature.clear();
    CHECK_FALSE(WebKeys::parse(provider.key_set())->verify(changed));
  }
}

TEST_CASE("a key answers for its own name and algorithm only") {
  const WebTokenSigner rsa(WebTokenSigner::Kind::rsa, "one");
  const auto keys = WebKeys::parse(rsa.key_set());
  REQUIRE(keys.has_value());
  CHECK(keys->has("one"));
  CHECK_FALSE(keys->has("two"));
  CHECK_FALSE(keys->verify(*WebToken::parse(rsa.sign(R"({"alg":"RS256","kid":"two"})", kClaims))));
  CHECK_FALSE(keys->verify(*WebToken::parse(rsa.sign(R"({"alg":"ES256","kid":"one"})", kClaims))));
  CHECK(keys->verify(*WebToken::parse(rsa.sign(R"({"alg":"RS256"})", kClaims))));
}

TEST_CASE("tokens that anybody could have made are refused before a key is looked for") {
  const WebTokenSigner key(WebTokenSigner::Kind::p256);
  for (const char* algorithm : {"none", "HS256", "PS256", ""}) {
    CHECK_FALSE(WebToken::parse(key.sign(std::string(R"({"alg":")") + algorithm + "\"}", kClaims)).has_value());
  }
  CHECK_FALSE(WebToken::parse(key.sign(R"({"alg":"ES256","crit":["b64"],"b64":false})", kClaims)).has_value());
  for (const char* claims : {R"({})", R"([])", R"({"iss":"i","sub":"s","aud":"a"})", R"({"iss":"i","sub":"s","exp":1})",
                             R"({"iss":"i","aud":"a","exp":1})", R"({"sub":"s","aud":"a","exp":1})",
                             R"({"iss":"i","sub":"s","aud":"a","exp":"1"})", R"({"iss":"i","sub":"s","aud":"a","exp":1e99})"}) {
    CHECK_FALSE(WebToken::parse(key.token(claims)).has_value());
  }
  const std::string good = key.token(kClaims);
  const std::string long_one = good + std::string(20'000, 'A');
  for (const std::string& text : {std::string(), std::string("a.b"), good + ".", good + "=", "x" + good, long_one}) {
    CHECK_FALSE(WebToken::parse(text).has_value());
  }
}

TEST_CASE("weak and foreign keys of a set are left out") {
  const WebTokenSigner weak(WebTokenSigner::Kind::rsa, "weak", 1024);
  const WebTokenSigner good(WebTokenSigner::Kind::p256, "good");
  const std::string zeros(43, 'A');
  const std::string off_the_curve = R"({"kty":"EC","crv":"P-256","kid":"off","x":")" + zeros + R"(","y":")" + zeros + "\"}";
  const auto keys = WebKeys::parse(R"({"keys":[1,{"kty":"oct","k":"AAAA","kid":"oct"},)" + off_the_curve + "," + weak.json_key() +
                                   "," + good.json_key() + "]}");
  REQUIRE(keys.has_value());
  CHECK(keys->has("good"));
  for (const char* name : {"weak", "oct", "off"}) CHECK_FALSE(keys->has(name));
  CHECK_FALSE(WebKeys::parse("[]").has_value());
  CHECK_FALSE(WebKeys::parse("{}").has_value());
}

}  // namespace
}  // namespace gabion::gateway::iam::api
