#include "gateway/iam_api/web_fetch.h"

#include <catch2/catch_test_macros.hpp>

namespace gabion::gateway::iam::api {
namespace {

TEST_CASE("providers are reached by https, or by plain http on this machine") {
  CHECK(WebAddress::parse("https://id.example.com:8443/realm?x=1")->secure);
  CHECK(WebAddress::parse("http://127.0.0.1:3000/")->port == 3000);
  CHECK(WebAddress::parse("http://[::1]/")->port == 80);
  for (const char* wrong : {"", "id.example.com", "tls://id.example.com:1/", "http://id.example.com/",
                            "http://127.0.0.1.example.com/"}) {
    CAPTURE(wrong);
    CHECK_FALSE(WebAddress::parse(wrong).has_value());
  }
}

}  // namespace
}  // namespace gabion::gateway::iam::api
