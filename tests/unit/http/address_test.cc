// Where URLs lead.
#include "gateway/http/address.h"

#include <catch2/catch_test_macros.hpp>

namespace gabion::test {
namespace {

using gateway::http::Address;

TEST_CASE("a URL says where a server is") {
  const auto address = Address::parse("https://id.example.com:8443/realm?x=1");
  REQUIRE(address.has_value());
  CHECK(address->secure);
  CHECK(address->host == "id.example.com");
  CHECK(address->port == 8443);
  CHECK(address->authority == "id.example.com:8443");
  CHECK(address->target == "/realm?x=1");
  CHECK(address->url() == "https://id.example.com:8443/realm?x=1");
  CHECK(Address::parse("https://id.example.com")->target == "/");
  CHECK(Address::parse("https://id.example.com?x")->target == "/?x");
  CHECK(Address::parse("https://id.example.com")->port == 443);
  CHECK(Address::parse("http://id.example.com")->port == 80);
  const auto other = Address::parse("tls://[2001:db8::1]:6514", {"tls", "tcp"});
  REQUIRE(other.has_value());
  CHECK(other->secure);
  CHECK(other->scheme == "tls");
  CHECK(other->host == "2001:db8::1");
  CHECK(other->port == 6514);
  CHECK(other->authority == "[2001:db8::1]:6514");
  CHECK(Address::parse("http://[::1]/")->is_loopback());
  CHECK_FALSE(Address::parse("http://127.0.0.1.example.com/")->is_loopback());
  for (const char* wrong : {"",
                            "a.example",
                            "a.example:514",
                            "ftp://a:1",
                            "https://",
                            "https:///x",
                            "https://user@a/",
                            "https://a:b@c:1",
                            "https://a:0/",
                            "https://a:65536/",
                            "https://a:x/",
                            "https://a:/",
                            "https://a/#x",
                            "https://a/b c",
                            "https://a/\r\nX: y",
                            "https://[::1/",
                            "https://a]b/",
                            "https://::1/",
                            "https://[]/",
                            "tls://a",
                            "tls://:514"}) {
    CAPTURE(wrong);
    CHECK_FALSE(Address::parse(wrong, {"https", "tls"}).has_value());
  }
}

}  // namespace
}  // namespace gabion::test
