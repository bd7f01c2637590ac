// Who is let in to the admin API: the root credentials, signed in the headers over the very body, and nobody else.
#include "tools/serve/admin_front.h"

#include <catch2/catch_test_macros.hpp>

#include "fake_control.h"
#include "tests/support/fake_trail.h"
#include "tests/support/run.h"
#include "tests/support/s3_signer.h"

namespace gabion::test {
namespace {

class StoppedClock final : public Clock {
 public:
  TimePoint now() const override { return {}; }
  WallMicros wall() const override { return kNow; }
  task<void> sleep(Duration) override { co_return; }
};

class FrontRig {
 public:
  explicit FrontRig(std::string tenant = "default") : credentials(std::move(tenant)) {}
  FakeExchange ask(gateway::http::RequestHead head, std::vector<std::string> body = {}) {
    FakeExchange exchange(std::move(head), std::move(body));
    run(front.handle(exchange));
    return exchange;
  }

  FakeControl control;
  serve::AdminApi api{control, [](Context, NodeId, serve::AdminRequest) -> task<Result<serve::AdminAnswer>> {
                        co_return Error(Errc::unavailable, "nobody is asked");
                      }};
  OneCredential credentials;
  StoppedClock clock;
  FakeTrail trail;
  serve::AdminFront front{api, credentials, "us-east-1", clock, &trail};
};

gateway::http::RequestHead get(std::string path) { return request("GET", "/admin/v1/" + path, {{"Host", "a:9001"}}); }

}  // namespace

TEST_CASE("the root user is answered") {
  FrontRig rig;
  const auto answered = rig.ask(sign(get("nodes")));
  CHECK(answered.status() == 200);
  CHECK(answered.header("content-type") == "application/json");
  CHECK(answered.body().find("\"NodeList\"") != std::string::npos);
}

TEST_CASE("the root user of another tenant does not operate the cluster") {
  FrontRig rig("acme");
  CHECK(rig.ask(sign(get("nodes"))).status() == 403);
}

TEST_CASE("the root user of a tenant may ask what that has used, and no other") {
  FrontRig rig("acme");
  CHECK(rig.ask(sign(get("tenants/acme/usage"))).status() == 404);  // let in: this API has none of it
  for (const char* path : {"usage", "tenants/others/usage", "tenants/acme", "tenants/acme/usage/usage", "tenants//usage"}) {
    CAPTURE(path);
    CHECK(rig.ask(sign(get(path))).status() == 403);
  }
}

TEST_CASE("whoever does not sign is told nothing, whatever is asked") {
  FrontRig rig;
  for (const char* path : {"nodes", "nothing", "jobs/1", "../x"}) {
    const auto answered = rig.ask(get(path));
    CHECK(answered.status() == 403);
    CHECK(answered.body() ==
          R"({"apiVersion":"gabion.admin/v1","kind":"Error","error":{"code":"denied","message":"the request is not signed"}})");
  }
}

TEST_CASE("other keys, other times and other paths are not let in") {
  FrontRig rig;
  SignOptions options;
  options.access_key = "AKIAI44QH8DHBEXAMPLE";
  CHECK(rig.ask(sign(get("nodes"), options)).status() == 403);
  options = {};
  options.timestamp = "20130525T000000Z";
  options.scope = "20130525/us-east-1/s3/aws4_request";
  CHECK(rig.ask(sign(get("nodes"), options)).status() == 403);
  auto moved = sign(get("nodes"));
  moved.target = "/admin/v1/drives";
  CHECK(rig.ask(std::move(moved)).status() == 403);
}

TEST_CASE("a presigned URL and an unsigned body are not enough") {
  FrontRig rig;
  CHECK(rig.ask(presign(get("nodes"))).status() == 403);
  SignOptions options;
  options.payload_hash = "UNSIGNED-PAYLOAD";
  CHECK(rig.ask(sign(get("nodes"), options)).status() == 403);
}

TEST_CASE("another body than the one that was signed is refused") {
  FrontRig rig;
  const std::string body = R"({"validSeconds":60})";
  const auto post = [&](const std::string& signed_body) {
    SignOptions options;
    options.payload_hash = s3::sha256_hex(signed_body);
    return sign(request("POST", "/admin/v1/cluster/tokens",
                        {{"Host", "a:9001"}, {"Content-Length", std::to_string(body.size())}}),
                options);
  };
  CHECK(rig.ask(post(body), {body}).status() == 200);
  CHECK(rig.ask(post(R"({"validSeconds":61})"), {body}).status() == 403);
}

TEST_CASE("a change is taken once, however often the request is sent; what changes nothing as often as one likes") {
  FrontRig rig;
  const std::string body = R"({"validSeconds":60})";
  const auto grant = [&](const std::string& query) {
    SignOptions options;
    options.payload_hash = s3::sha256_hex(body);
    const std::string length = std::to_string(body.size());
    return sign(request("POST", "/admin/v1/cluster/tokens" + query, {{"Host", "a:9001"}, {"Content-Length", length}}), options);
  };
  CHECK(rig.ask(grant(""), {body}).status() == 200);
  const auto replayed = rig.ask(grant(""), {body});
  CHECK(replayed.status() == 409);
  CHECK(replayed.body().find("carried out already") != std::string::npos);
  CHECK(rig.ask(grant("?nonce=1"), {body}).status() == 200);
  CHECK(rig.ask(sign(get("nodes"))).status() == 200);
  CHECK(rig.ask(sign(get("nodes"))).status() == 200);
}

namespace {

FakeExchange grant(FrontRig& rig, const std::string& query = "") {
  const std::string body = R"({"validSeconds":60,"password":"secret"})";
  SignOptions options;
  options.payload_hash = s3::sha256_hex(body);
  const std::string length = std::to_string(body.size());
  auto head = request("POST", "/admin/v1/cluster/tokens" + query, {{"Host", "a:9001"}, {"Content-Length", length}});
  return rig.ask(sign(std::move(head), options), {body});
}

}  // namespace

TEST_CASE("operators' actions and refusals are in the audit log, without what may be a secret") {
  FrontRig rig;
  grant(rig);
  REQUIRE(rig.trail.kept.size() == 1);
  const FakeTrail::Kept action = rig.trail.kept.back();
  CHECK(action.type == "admin");
  CHECK(action.operation == "POST");
  CHECK(action.path == "/admin/v1/cluster/tokens");
  CHECK(action.principal == "arn:aws:iam::default:root");
  CHECK(action.access_key == kAccessKey);
  CHECK(action.detail == R"({"validSeconds":60})");
  CHECK(action.status == 200);
  rig.ask(get("nodes"));
  CHECK(rig.trail.kept.back().status == 403);
  CHECK(rig.trail.kept.back().principal.empty());
}

TEST_CASE("the audit log says which change of the layout was made") {
  FrontRig rig;
  const std::string body = R"({"planId":"1","change":{"kind":"drain-node","node":"n4"}})";
  SignOptions options;
  options.payload_hash = s3::sha256_hex(body);
  const std::string length = std::to_string(body.size());
  rig.ask(sign(request("POST", "/admin/v1/changes", {{"Host", "a:9001"}, {"Content-Length", length}}), options), {body});
  CHECK(rig.trail.kept.back().detail == R"({"planId":"1","kind":"drain-node","node":"n4"})");
}

TEST_CASE("with a strict audit log operators change nothing that is not recorded") {
  FrontRig rig;
  rig.trail.strict = true;
  CHECK(grant(rig, "?nonce=1").status() == 200);
  CHECK(rig.trail.kept.back().durable);
  rig.trail.breaks = true;
  const auto unknown = grant(rig, "?nonce=2");
  CHECK(unknown.status() == 504);
  CHECK(unknown.body().find("\"token\"") == std::string::npos);
  rig.trail.working = false;
  CHECK(grant(rig, "?nonce=3").status() == 503);
  CHECK(rig.ask(sign(get("nodes"))).status() == 200);
}

TEST_CASE("signatures are forgotten when they have expired, and never before, however many there are") {
  serve::Replays replays(std::chrono::minutes(30));
  const TimePoint begin{};
  CHECK(replays.take("first", begin).has_value());
  for (std::size_t i = 1; i < serve::Replays::kRemembered; ++i) CHECK(replays.take(std::to_string(i), begin).has_value());
  CHECK(replays.take("one more", begin).error().code == Errc::exhausted);
  CHECK(replays.take("first", begin + std::chrono::minutes(29)).error().code == Errc::conflict);
  CHECK(replays.take("first", begin + std::chrono::minutes(30)).has_value());
}

TEST_CASE("a body past the limit is not kept") {
  FrontRig rig;
  const std::string piece(1024, 'x');
  const auto answered = rig.ask(sign(request("POST", "/admin/v1/plans", {{"Host", "a:9001"}})), std::vector(100, piece));
  CHECK(answered.status() == 400);
  CHECK(answered.body_reads() < 70);
}

}  // namespace gabion::test
