// What plain HTTP gets beside a port that speaks https.
#include <catch2/catch_test_macros.hpp>

#include "server/tls/redirect.h"
#include "tests/support/fakes/fake_exchange.h"
#include "tests/support/helpers/run.h"

namespace gabion::serve {

TEST_CASE("a location keeps host and target, and names the port where it is not 443") {
  CHECK(https_location("s3.example.com", 443, "/a?b=c") == "https://s3.example.com/a?b=c");
  CHECK(https_location("s3.example.com:80", 9000, "/") == "https://s3.example.com:9000/");
  CHECK(https_location("[::1]:80", 443, "/") == "https://[::1]/");
  CHECK(https_location("", 443, "/").empty());
  CHECK(https_location("evil.example/x", 443, "/").empty());
  CHECK(https_location("s3.example.com", 0, "/").empty());
}

TEST_CASE("browsers are sent on, and what must not go in the clear is refused") {
  acme::Challenges challenges;
  RedirectHandler handler(challenges, 9000);
  const auto answer = [&](std::string method, std::string target, std::vector<gateway::http::Header> headers = {}) {
    headers.push_back({"Host", "s3.example.com"});
    auto exchange = std::make_unique<test::FakeExchange>(test::request(std::move(method), std::move(target), std::move(headers)));
    test::run(handler.handle(*exchange));
    return exchange;
  };
  const auto sent_on = answer("GET", "/photos/1.jpg");
  CHECK(sent_on->status() == 301);
  CHECK(sent_on->header("Location") == "https://s3.example.com:9000/photos/1.jpg");
  CHECK(answer("PUT", "/photos/1.jpg")->status() == 403);
  CHECK(answer("GET", "/photos/1.jpg", {{"Authorization", "AWS4-HMAC-SHA256 x"}})->status() == 403);
  CHECK(answer("GET", "/photos/1.jpg?X-Amz-Signature=00")->status() == 403);
}

TEST_CASE("an ACME authority finds the answers that there are") {
  acme::Challenges challenges;
  challenges.add("token", "token.thumbprint");
  RedirectHandler handler(challenges, 443);
  test::FakeExchange known(test::request("GET", "/.well-known/acme-challenge/token"));
  test::run(handler.handle(known));
  CHECK(known.status() == 200);
  CHECK(known.body() == "token.thumbprint");
  challenges.clear();
  test::FakeExchange gone(test::request("GET", "/.well-known/acme-challenge/token"));
  test::run(handler.handle(gone));
  CHECK(gone.status() == 404);
}

}  // namespace gabion::serve
