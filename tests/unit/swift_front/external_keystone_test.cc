// Validation against an external Keystone is cached, shared and bounded, and an outage is not mistaken for a bad token.
#include "gateway/swift/auth/external_keystone.h"

#include "tests/unit/swift_front/front_world.h"

namespace gabion::test {
namespace {

struct KeystoneWorld : IamWorld {
  static swift::ExternalKeystone::Options options() {
    swift::ExternalKeystone::Options out;
    out.address = gateway::http::Address::parse("https://keystone.test/identity/").value();
    out.projects = {{"p1", "default"}};
    out.operator_roles = {"member"};
    out.reader_roles = {"reader"};
    out.reseller_roles = {"ResellerAdmin"};
    out.service_roles = {"service"};
    return out;
  }
  task<Result<curl::Response>> respond(curl::Request request) {
    CHECK(request.url == "https://keystone.test/identity/v3/auth/tokens?nocatalog");
    ++validations;
    co_await world.clock().sleep(100ms);
    curl::Response answer;
    answer.status = status;
    answer.body = R"({"token":{"user":{"id":"u1"},"project":{"id":")" + project + R"("},"roles":[{"name":")" + role +
                  R"("}],"expires_at":")" + iso_date(expires) + R"("}})";
    co_return answer;
  }
  Result<iam::IdentityPtr> identify(std::string token) { return run(keystone.identify(std::move(token))); }

  unsigned status = 200;
  int validations = 0;
  std::string project = "p1", role = "Member";
  WallMicros expires = world.clock().wall() + 3600'000'000;
  swift::ExternalKeystone keystone{options(), std::bind_front(&KeystoneWorld::respond, this), here.directory, world.clock()};
};

}  // namespace

TEST_CASE("Keystone's projects map to tenants and its roles to rights") {
  KeystoneWorld w;
  const iam::IdentityPtr member = w.identify("a").value();
  CHECK(member->arn == "arn:aws:sts::default:federated-user/u1");
  CHECK(!member->operates);
  w.role = "reader";
  CHECK(w.identify("b").value()->policies.at(0) != member->policies.at(0));
  w.role = "other";
  CHECK(w.identify("c").value()->policies.empty());
  w.role = "ResellerAdmin";
  CHECK(w.identify("d").value()->operates);
  for (const std::string project : {"default", "", "0123456789abcdef0123456789abcdef"}) {
    w.project = project;
    CHECK(w.identify("token-" + project).error().code == Errc::denied);
  }
}

TEST_CASE("a validation is cached for a minute, and never beyond the token's expiry") {
  KeystoneWorld w;
  REQUIRE(w.identify("a").has_value());
  w.status = 404;
  w.world.run_for(59s);
  CHECK(w.identify("a").has_value());
  w.world.run_for(1s);
  CHECK(w.identify("a").error().code == Errc::denied);
  CHECK(w.identify("a").error().code == Errc::denied);
  CHECK(w.identify("line\nbreak").error().code == Errc::denied);
  CHECK(w.validations == 2);
  w.status = 200;
  w.expires = w.world.clock().wall() + 5'000'000;
  CHECK(w.identify("b").has_value());
  w.world.run_for(5s);
  CHECK(w.identify("b").error().code == Errc::denied);
}

TEST_CASE("a failure of Keystone is temporary and is not cached") {
  KeystoneWorld w;
  w.status = 500;
  CHECK(w.identify("a").error().code == Errc::unavailable);
  w.status = 200;
  w.role = "\"";
  CHECK(w.identify("a").error().code == Errc::unavailable);
  w.role = "member";
  CHECK(w.identify("a").has_value());
}

TEST_CASE("requests with one token share a validation, and different tokens are bounded") {
  KeystoneWorld w;
  std::vector<task<Result<iam::IdentityPtr>>> tasks;
  tasks.reserve(200);
  for (int i = 0; i < 200; ++i) tasks.push_back(w.keystone.identify(i < 100 ? "same" : std::to_string(i)));
  const auto results = w.run(gather(std::move(tasks)));
  CHECK(w.validations == 32);
  CHECK(std::ranges::count_if(results, [](const auto& result) { return result.has_value(); }) == 131);
}

TEST_CASE("a service token needs a service role, but no tenant") {
  KeystoneWorld w;
  w.project = "unmapped";
  CHECK(!w.run(w.keystone.is_service("member")).value());
  w.role = "service";
  CHECK(w.run(w.keystone.is_service("service")).value());
  w.status = 404;
  CHECK(w.run(w.keystone.is_service("revoked")).error().code == Errc::denied);
}

}  // namespace gabion::test
