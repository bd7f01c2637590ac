#include "gateway/objects/rules/facts.h"

#include <catch2/catch_test_macros.hpp>

#include "gateway/s3/request.h"
#include "tests/support/helpers/s3_signer.h"
#include "tests/unit/s3/identities.h"

using namespace gabion;
using namespace gabion::gateway;
using RequestFacts = objects::CallFacts;

namespace {

// Values of a key, joined by '|'; "-" when the request does not have it.
std::string value(const RequestFacts& facts, std::string_view key) {
  std::string out;
  for (const auto& one : facts.find(key)) out += (out.empty() ? "" : "|") + one;
  return facts.find(key).empty() ? "-" : out;
}

struct Case {
  const char* key;
  const char* expected;
};

}  // namespace

TEST_CASE("a request has the condition keys that AWS documents") {
  auto head = test::request("GET", "/b?prefix=home%2F&delimiter=%2F&max-keys=7&versionId=null",
                            {{"user-agent", "aws-cli/2"},
                             {"referer", "https://example.com/"},
                             {"x-amz-acl", "private"},
                             {"x-amz-storage-class", "STANDARD"},
                             {"x-amz-content-sha256", "UNSIGNED-PAYLOAD"},
                             {"x-amz-copy-source", "/photos/a%20b?versionId=null"}});
  head.encrypted = true;
  head.tls_version = "1.3";
  test::FakeExchange exchange(head);
  s3::Request request(exchange);
  request.uri = *s3::RequestTarget::parse(exchange.head().target);
  auto alice = test::user("acme", "alice");
  alice->mfa_us = test::kNow - 60'000'000;
  request.identity = alice;
  request.authentication.scope = test::kScope;
  request.authentication.timestamp = "20130523T235955Z";
  const RequestFacts facts(request, test::kNow, "owner", "eu-south-9");
  constexpr Case kCases[] = {
      {"aws:sourceip", "192.0.2.7"},
      {"aws:securetransport", "true"},
      {"aws:currenttime", "2013-05-24T00:00:00.000Z"},
      {"aws:epochtime", "1369353600"},
      {"aws:useragent", "aws-cli/2"},
      {"aws:referer", "https://example.com/"},
      {"aws:requestedregion", "eu-south-9"},
      {"aws:resourceaccount", "owner"},
      {"s3:resourceaccount", "owner"},
      {"aws:username", "alice"},
      {"aws:userid", "AIDAalice"},
      {"aws:principalarn", "arn:aws:iam::acme:user/alice"},
      {"aws:principalaccount", "acme"},
      {"aws:principaltype", "User"},
      {"aws:multifactorauthpresent", "true"},
      {"aws:multifactorauthage", "60"},
      {"aws:principalisawsservice", "false"},
      {"aws:viaawsservice", "false"},
      {"s3:prefix", "home/"},
      {"s3:delimiter", "/"},
      {"s3:max-keys", "7"},
      {"s3:versionid", "null"},
      {"s3:tlsversion", "1.3"},
      {"s3:signatureversion", "AWS4-HMAC-SHA256"},
      {"s3:authtype", "REST-HEADER"},
      {"s3:signatureage", "5000"},
      {"s3:x-amz-acl", "private"},
      {"s3:x-amz-storage-class", "STANDARD"},
      {"s3:x-amz-content-sha256", "UNSIGNED-PAYLOAD"},
      {"s3:x-amz-copy-source", "photos/a b"},
      {"s3:x-amz-server-side-encryption", "-"},
      {"s3:existingobjecttag/team", "-"},
      {"aws:somethingelse", "-"},
  };
  for (const Case& c : kCases) {
    INFO(c.key);
    CHECK(value(facts, c.key) == c.expected);
  }
}

TEST_CASE("a session has its role's name, and nobody has none") {
  test::FakeExchange exchange(test::request("GET", "/b"));
  s3::Request request(exchange);
  const RequestFacts facts(request, test::kNow, "owner", "us-east-1");
  for (const char* key : {"aws:username", "aws:userid", "aws:principalarn", "aws:principalaccount", "s3:authtype",
                          "s3:signatureage", "aws:multifactorauthpresent", "s3:tlsversion"}) {
    INFO(key);
    CHECK(value(facts, key) == "-");
  }
  CHECK(value(facts, "aws:principaltype") == "Anonymous");
  CHECK(value(facts, "aws:securetransport") == "false");

  request.identity = test::identity(iam::Identity::Kind::role, "acme", "backup");
  const RequestFacts of_role(request, test::kNow, "owner", "us-east-1");
  CHECK(value(of_role, "aws:principalarn") == "arn:aws:iam::acme:role/backup");
  CHECK(value(of_role, "aws:userid") == "AROAbackup:session");
  CHECK(value(of_role, "aws:username") == "-");
  CHECK(value(of_role, "aws:principaltype") == "AssumedRole");
  CHECK(value(of_role, "aws:multifactorauthpresent") == "false");
}

TEST_CASE("a narrowed key is its user's, and the session of a user says whether he showed a second factor") {
  test::FakeExchange exchange(test::request("GET", "/b"));
  s3::Request request(exchange);
  const auto key = test::identity(iam::Identity::Kind::service, "acme", "alice");
  key->name = "AKIANARROW";
  request.identity = key;
  request.access_key = "AKIANARROW";
  const RequestFacts facts(request, test::kNow, "owner", "us-east-1");
  CHECK(value(facts, "aws:username") == "alice");
  CHECK(value(facts, "aws:principaltype") == "User");
  CHECK(value(facts, "aws:multifactorauthpresent") == "-");
  request.access_key = "ASIASESSION";
  CHECK(value(facts, "aws:multifactorauthpresent") == "false");
}

TEST_CASE("addresses come without their port") {
  for (const auto& [peer, expected] : std::vector<std::pair<std::string, std::string>>{
           {"192.0.2.7:1", "192.0.2.7"}, {"[2001:db8::1]:65535", "2001:db8::1"}}) {
    auto head = test::request("GET", "/b");
    head.peer = peer;
    test::FakeExchange exchange(head);
    const s3::Request request(exchange);
    CHECK(value(RequestFacts(request, test::kNow, "owner", ""), "aws:sourceip") == expected);
  }
}
