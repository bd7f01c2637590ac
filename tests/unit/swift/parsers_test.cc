// The parsers of the Swift API.
#include <catch2/catch_test_macros.hpp>

#include "gateway/swift/account/account_acl.h"
#include "gateway/swift/formats.h"
#include "gateway/swift/object/manifest.h"

namespace gabion::test {
namespace {

namespace swift = gateway::swift;

TEST_CASE("swift: a path is decoded before it is split") {
  const auto target = swift::parse_target("/v1/AUTH_a/c%2Fo//100%+?prefix=a+b%26&flag").value();
  CHECK(std::tie(target.account, target.container, target.object) == std::tuple("AUTH_a", "c", "o//100%+"));
  CHECK(target.get("prefix") == "a b&");
  CHECK(target.find("flag") != nullptr);
  CHECK(swift::parse_target("/v1/a/c/").value().object.empty());
  const auto status = [](std::string_view text) { return swift::parse_target(text).error().code->status; };
  for (const char* path : {"/v1", "/v1/", "/v1/a/%00", "/v1/a/c/%c3"}) CHECK(status(path) == 412);
  for (const char* path : {"/v1//c", "/v1/a//o", "/v2/a", "//v1/a"}) CHECK(status(path) == 404);
}

TEST_CASE("swift: malformed ranges are ignored, and ranges that multiply the response are refused") {
  for (const char* header : {"0-4", "parsecs=1-2", "bytes=5-4", "bytes=-", "bytes=1-2,x"})
    CHECK_FALSE(gateway::http::select_ranges(header, 10));
  CHECK(gateway::http::select_ranges("BYTES = 2 - 99999999999999999999999", 10)->at(0).length == 8);
  CHECK(gateway::http::select_ranges("bytes=-0", 10)->empty());
  CHECK(gateway::http::select_ranges("bytes=0-,0-,0-", 10)->empty());
  std::string many = "bytes=0-0";
  for (int i = 1; i < 50; ++i) many += "," + std::to_string(i) + "-" + std::to_string(i);
  CHECK(gateway::http::select_ranges(many, 100)->size() == 50);
  CHECK(gateway::http::select_ranges(many + ",50-50", 100)->empty());
}

TEST_CASE("swift: a manifest's errors name their entries") {
  const swift::ObjectPath self("c", "big");
  const auto error = [&](const std::string& text) { return swift::parse_manifest(text, self).error(); };
  CHECK(error("{}").message == "Manifest must be a list.\n");
  CHECK(error(R"([{"path":"/c/big"},{"path":"c/a"},{"path":"c/a","teag":1},{"data":"*"}])").message ==
        "Index 0: manifest must not include itself as a segment\nIndex 2: extraneous keys \"teag\"\n"
        "Index 3: data must be valid base64\n");
  CHECK(error(R"([{"path":"c/a","size_bytes":-1}])").message == "Index 0: invalid size_bytes\n");
  CHECK(error(R"([{"data":"YQ=="}])").code->status == 400);
  std::string many = R"([{"path":"c/a"})";
  for (int i = 1; i < 1000; ++i) many += R"(,{"path":"c/a"})";
  CHECK(swift::parse_manifest(many + "]", self).value().size() == 1000);
  CHECK(error(many + R"(,{"path":"c/a"}])").code->status == 413);
}

TEST_CASE("swift: an account ACL is an object of known lists of strings") {
  gateway::objects::Account account;
  for (const char* text : {"yuck", "[]", R"({"owner":[]})", R"({"admin":"bob"})", R"({"admin":[1]})"}) {
    CHECK_FALSE(swift::parse_account_acl(text, account));
  }
  REQUIRE(swift::parse_account_acl(R"({"read-only": ["a:b"], "admin": []})", account));
  CHECK(swift::format_account_acl(account) == R"({"read-only":["a:b"]})");
}

TEST_CASE("swift: times have five decimals, and Last-Modified rounds them up") {
  CHECK(swift::timestamp_text(1'700'000'000'012'345) == "1700000000.01234");
  std::string listed;
  swift::append_listing_time(listed, 1'700'000'000'012'345);
  CHECK(listed == "2023-11-14T22:13:20.012340");
  CHECK(swift::whole_second(5'000'009) == 5'000'000);
  CHECK(swift::whole_second(5'000'010) == 6'000'000);
}

}  // namespace
}  // namespace gabion::test
