// Who is let in to the admin API: the root credentials, signed in the headers over the very body, and nobody else.
#include "server/admin/front/admin_front.h"

#include <catch2/catch_test_macros.hpp>

#include "fake_control.h"
#include "gateway/policy/policy.h"
#include "tests/support/fakes/fake_trail.h"
#include "tests/support/helpers/run.h"
#include "tests/support/helpers/s3_signer.h"
#include "tests/unit/admin/cluster_only_api.h"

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
  ClusterOnlyApi api{control, [](Context, NodeId, serve::AdminRequest) -> task<Result<serve::AdminAnswer>> {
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

namespace {

// All that the admin API is asked. 't' and 'v': of the tenant acme, whose root may ask, too.
constexpr std::pair<char, const char*> kRequests[] = {
    {'-', "GET cluster"}, {'-', "POST cluster/init"}, {'-', "POST cluster/tokens"}, {'-', "POST cluster/authority"},
    {'-', "POST cluster/vault-key/rotate"}, {'-', "POST cluster/vault-key/trim"},
    {'-', "GET cluster/master-key"}, {'-', "POST cluster/master-key"}, {'-', "GET nodes"}, {'-', "GET drives"}, {'-', "GET ring"},
    {'-', "GET capacity"}, {'-', "GET repair"}, {'-', "POST repair"}, {'-', "GET jobs"}, {'-', "GET jobs/J-1"},
    {'-', "POST jobs/J-1/pause"}, {'-', "POST jobs/J-1/resume"}, {'-', "POST jobs/J-1/cancel"}, {'-', "GET scrub"},
    {'-', "POST scrub"}, {'-', "POST plans"}, {'-', "POST changes"}, {'-', "GET orphans"}, {'-', "POST orphans"},
    {'-', "GET raft"}, {'-', "POST raft/transfer"}, {'-', "GET ranges"}, {'-', "POST ranges/plans"}, {'-', "POST ranges/splits"},
    {'-', "GET ranges/splits/1"}, {'-', "GET audit"}, {'-', "POST audit/records"}, {'-', "GET lifecycle"}, {'-', "GET self"},
    {'-', "GET self/quorum"},
    {'-', "POST self/transfer"}, {'-', "POST self/drives"}, {'-', "POST self/audit"}, {'-', "POST self/master-key"},
    {'-', "POST unseal"}, {'-', "GET kms/keys"}, {'-', "POST kms/keys/k/destroy"}, {'-', "POST kms/destructions"},
    {'-', "POST usage"}, {'v', "POST tenants/acme/usage"}, {'-', "POST tenants/other/usage"}, {'v', "GET tenants/acme/limits"},
    {'t', "POST tenants/acme/limits"}, {'-', "GET tenants/other/limits"}, {'-', "POST tenants/default/limits"},
    {'-', "GET tenants"}, {'-', "POST tenants"}, {'-', "GET tenants/acme"}, {'-', "POST tenants/acme/suspend"},
    {'-', "POST tenants/acme/delete"}, {'-', "GET tenants/acme/users"}, {'-', "POST tenants/acme/users"},
    {'-', "POST tenants/acme/users/bob/passwd"}, {'-', "POST tenants/acme/users/bob/delete"}, {'-', "GET tenants/acme/keys"},
    {'-', "POST tenants/acme/keys"}, {'-', "POST tenants/acme/keys/k/rotate"}, {'-', "GET tenants/acme/policies"},
    {'-', "POST tenants/acme/policies/p/attach"}, {'-', "POST tenants/acme/roles/r/revoke"},
    {'-', "POST tenants/acme/groups"}, {'-', "POST tenants/acme/users/bob/groups/g/add"}, {'-', "POST tenants/acme/roles"},
    {'v', "POST tenants/acme/users/bob/handover"}, {'-', "POST tenants/other/users/bob/handover"},
    {'-', "POST tenants/acme/policy-test"}, {'-', "GET nothing"}};

class Person final : public gateway::iam::FixedCredentials {
 public:
  explicit Person(gateway::iam::IdentityPtr who) : who_(std::move(who)) {}
  std::optional<s3::Credential> find(std::string_view, std::string_view) const override {
    return s3::Credential{std::string(kAccessKey), std::string(kSecretKey), who_};
  }

 private:
  const gateway::iam::IdentityPtr who_;
};

class AllAnswers final : public serve::AdminAnswers {
 public:
  task<serve::AdminAnswer> answer(Context, serve::AdminRequest) override { co_return serve::AdminAnswer(); }
};

gateway::iam::IdentityPtr person(const std::string& tenant, gateway::iam::Identity::Kind kind, bool narrowed) {
  auto who = std::make_shared<gateway::iam::Identity>(*gateway::iam::root_of(tenant));
  who->kind = kind;
  const auto all = *gateway::policy::parse(R"({"Statement":{"Effect":"Allow","Action":"*","Resource":"*"}})",
                                           gateway::policy::Kind::identity);
  who->policies = {all};
  if (narrowed) who->session = {all};
  who->operates = who->operates && kind == gateway::iam::Identity::Kind::root && !narrowed;
  return who;
}

}  // namespace

TEST_CASE("every request of the admin API is for who operates the cluster, and a few for the root of a tenant") {
  using Kind = gateway::iam::Identity::Kind;
  const std::pair<gateway::iam::IdentityPtr, const char*> people[] = {  // and the kinds that they get; 'v' needs gabion:ViewUsage
      {person("default", Kind::root, false), "-tv"},  {person("default", Kind::root, true), ""},
      {person("default", Kind::user, false), ""},     {person("default", Kind::role, false), ""},
      {person("default", Kind::service, false), ""},  {person("default", Kind::federated, false), ""},
      {person("acme", Kind::root, false), "tv"},      {person("acme", Kind::root, true), ""},
      {person("acme", Kind::user, false), "v"},       {person("acme", Kind::role, false), "v"},
      {person("third", Kind::root, false), ""}};
  AllAnswers api;
  StoppedClock clock;
  for (const auto& [who, gets] : people) {
    Person credentials(who);
    serve::AdminFront front(api, credentials, "us-east-1", clock);
    for (const auto& [kind, asked] : kRequests) {
      const std::string_view text = asked;
      const std::size_t space = text.find(' ');
      FakeExchange exchange(
          sign(request(std::string(text.substr(0, space)), "/admin/v1/" + std::string(text.substr(space + 1)), {{"Host", "a"}})));
      run(front.handle(exchange));
      const int expected = std::string_view(gets).find(kind) == std::string_view::npos ? 403 : 200;
      if (exchange.status() != expected) FAIL_CHECK(asked << " by " << who->arn << ": " << exchange.status());
    }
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
  CHECK(replayed.body().find("already processed") != std::string::npos);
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
  using gateway::s3::Replays;
  gateway::iam::Identity who, neighbour, operating;
  who.tenant = operating.tenant = "default";
  neighbour.tenant = "acme";
  operating.operates = true;
  Replays replays(std::chrono::minutes(30));
  const TimePoint begin{};
  CHECK(replays.take(who, "first", begin).has_value());
  for (std::size_t i = 1; i < Replays::kRemembered; ++i) CHECK(replays.take(who, std::to_string(i), begin).has_value());
  CHECK(replays.take(who, "one more", begin).error().code == Errc::exhausted);
  CHECK(replays.take(neighbour, "of another tenant", begin).has_value());
  CHECK(replays.take(operating, "of the operator", begin).has_value());
  CHECK(replays.take(who, "first", begin + std::chrono::minutes(29)).error().code == Errc::conflict);
  CHECK(replays.take(who, "first", begin + std::chrono::minutes(30)).has_value());
}

TEST_CASE("a body past the limit is not kept") {
  FrontRig rig;
  const std::string piece(1024, 'x');
  const auto answered = rig.ask(sign(request("POST", "/admin/v1/plans", {{"Host", "a:9001"}})), std::vector(100, piece));
  CHECK(answered.status() == 400);
  CHECK(answered.body_reads() < 70);
}

}  // namespace gabion::test
