// Swift accounts, and what the handler does for every request.
#include "gateway/iam/stand_in.h"
#include "gateway/objects/container.pb.h"
#include "gateway/swift/request.h"
#include "tests/unit/swift/swift_world.h"

namespace gabion::test {
namespace {

TEST_CASE("swift: a request needs a valid token, and one of the account") {
  SwiftWorld world;
  CHECK(world.head("").status == 204);
  world.token = world.add_tenant("other");
  CHECK(world.get("").status == 403);
  CHECK(world.get("/missing").status == 403);
  world.token = "AUTH_tkforged";
  CHECK(world.get("").status == 401);
  world.token.clear();
  world.root = "/v1/AUTH_a%22%0Ab";
  const Answer anonymous = world.get("");
  CHECK(anonymous.status == 401);
  CHECK(anonymous.header("www-authenticate") == R"(Swift realm="AUTH_a%22%0Ab")");
}

TEST_CASE("swift: an account name without the prefix is not the caller's own account") {
  SwiftWorld world;
  world.put("/photos");
  world.put("/photos/a", "text");
  CHECK(world.put("/photos/b", "", {{"x-copy-from", "photos/a"}, {"x-copy-from-account", "acme"}}).status == 403);
  world.root = "/v1/acme";
  CHECK(world.get("/photos/a").status == 403);
}

TEST_CASE("swift: responses carry a transaction id, and requests are audited and counted") {
  SwiftWorld world;
  MetricsRegistry registry;
  world.metrics.register_in(registry);
  world.put("/photos");
  CHECK(world.put("/photos/a?temp_url_sig=secret", "text").header("x-trans-id").starts_with("tx000004442587fb7d0a2f9-"));
  const FakeTrail::Kept& record = world.trail.kept.back();
  CHECK(std::tie(record.type, record.operation, record.tenant) == std::tuple("swift", "PutObject", "acme"));
  CHECK(std::tie(record.bucket, record.key, record.path, record.status) == std::tuple("photos", "a", "", 201));
  CHECK(registry.render().find(R"(gabion_swift_requests_total{operation="PutObject",status="2xx"} 1)") != std::string::npos);
  CHECK(world.send("LICK", "/photos").header("allow") == "GET, HEAD, PUT, POST, DELETE, OPTIONS");
}

TEST_CASE("swift: the access log gets no token or signature") {
  const std::string target = "/v1/AUTH_a/c?temp_url_sig=secret&prefix=a%0Ab&limit=1";
  FakeExchange exchange(request("GET", target, {{"x-auth-token", "secret"}}));
  swift::Request call(exchange);
  call.target = swift::parse_target(target).value();
  CHECK(call.access_details().operation == "SWIFT.GET.CONTAINER");
  CHECK(call.access_details().request == "GET /v1/AUTH_a/c?prefix=a%0Ab&limit=1 HTTP/1.1");
}

TEST_CASE("swift: a rate limit is 498, and a full drive is not") {
  CHECK(swift::rejection_of(gateway::s3::kSlowDown, true).status == 498);
  CHECK(swift::rejection_of({gateway::s3::kSlowDown, "the drive is full"}, true).status == 503);
}

TEST_CASE("swift: /info lists the limits and the storage policies, and no container sync") {
  SwiftWorld world;
  world.data.classes.insert("STANDARD_IA");
  world.root.clear();
  world.token.clear();
  const boost::json::object info = boost::json::parse(world.get("/info").body).as_object();
  CHECK(boost::json::serialize(info.at("swift").at("policies")) ==
        R"([{"name":"STANDARD","aliases":"STANDARD","default":true},{"name":"STANDARD_IA","aliases":"STANDARD_IA"}])");
  CHECK(info.at("slo").at("max_manifest_segments") == 1000);
  CHECK(info.contains("tempurl"));
  CHECK_FALSE(info.contains("container_sync"));
}

TEST_CASE("swift: an account lists its containers with exact totals") {
  SwiftWorld world;
  CHECK(world.get("").status == 204);
  CHECK(world.get("?format=json").body == "[]");
  for (const char* name : {"/b-1", "/a", "/b-2", "/C"}) world.put(name);
  world.put("/a/x", "12345");
  world.put("/b-1/y", "123");
  const Answer all = world.get("");
  CHECK(all.body == "C\na\nb-1\nb-2\n");
  CHECK(all.header("x-account-container-count") == "4");
  CHECK(all.header("x-account-object-count") == "2");
  CHECK(all.header("x-account-bytes-used") == "8");
  CHECK(all.header("x-account-storage-policy-standard-bytes-used") == "8");
  CHECK(world.get("?delimiter=-&reverse=on").body == "b-\na\nC\n");
  CHECK(world.get("?delimiter=-&marker=b-").status == 204);
  CHECK(world.get("?marker=C&end_marker=b-2&limit=1").body == "a\n");
  CHECK(world.list("?prefix=a").at(0).at("bytes") == 5);
  CHECK(world.get("?limit=10001").status == 412);
}

TEST_CASE("swift: container names that look like another tenant's or an internal bucket stay in their account") {
  SwiftWorld world;
  world.put("/photos");
  world.put("/photos/a", "private");
  world.use_default_tenant();
  for (const char* name : {"/zebra", "/acme:photos", "/$usage"}) CHECK(world.put(name).status == 201);
  CHECK(world.get("/acme:photos/a").status == 404);
  CHECK(world.get("").body == "$usage\nacme:photos\nzebra\n");
}

TEST_CASE("swift: account metadata is merged, and its limits hold for the sum") {
  SwiftWorld world;
  world.post("", {{"x-account-meta-one", "1"}, {"x-account-meta-two", "2"}, {"x-account-meta-three", "3"}});
  CHECK(world.post("", {{"x-account-meta-one", ""}, {"x-remove-account-meta-two", "x"}}).status == 204);
  const Answer answer = world.head("");
  CHECK_FALSE(answer.has("x-account-meta-one"));
  CHECK_FALSE(answer.has("x-account-meta-two"));
  CHECK(answer.header("x-account-meta-three") == "3");
  SwiftWorld::Headers many;
  for (int i = 0; i < 90; ++i) many.push_back({"x-account-meta-" + std::to_string(i), "v"});
  const Answer refused = world.post("", many);
  CHECK(std::tie(refused.status, refused.body) == std::tuple(400, "Too many metadata items; max 90"));
}

TEST_CASE("swift: the account ACL has three levels, and only admins see secrets") {
  SwiftWorld world;
  const std::string reader = world.add_user("ann"), writer = world.add_user("bob"), admin = world.add_user("cy");
  const std::string acl = R"({"admin":["acme:cy"],"read-only":["acme:ann"],"read-write":["acme:bob"]})";
  REQUIRE(world.post("", {{"x-account-access-control", acl}, {"x-account-meta-temp-url-key", "secret"}}).status == 204);
  world.token = reader;
  CHECK(world.head("").status == 204);
  CHECK(world.put("/photos").status == 403);
  world.token = writer;
  CHECK(world.put("/photos").status == 201);
  CHECK(world.post("", {{"x-account-meta-a", "b"}}).status == 403);
  CHECK_FALSE(world.head("").has("x-account-meta-temp-url-key"));
  CHECK_FALSE(world.head("").has("x-account-access-control"));
  world.token = admin;
  CHECK(world.head("").header("x-account-meta-temp-url-key") == "secret");
  CHECK(world.head("").header("x-account-access-control") == acl);
  CHECK(world.post("", {{"x-account-access-control", "{}"}}).status == 204);
  CHECK(world.head("").status == 403);
}

TEST_CASE("swift: only the cluster's root sets account quotas, which are the tenant's limits") {
  SwiftWorld world;
  world.put("/photos");
  CHECK(world.post("", {{"x-account-quota-bytes", "1"}}).status == 403);
  CHECK(world.post("", {{"x-remove-account-meta-quota-bytes", "x"}}).status == 403);
  world.token = world.operator_token;
  CHECK(world.post("", {{"x-account-meta-quota-bytes", "123"}, {"x-account-quota-count", "0"}}).status == 204);
  CHECK(world.directory.tenant("acme")->data().tenant.limits().bytes() == 123);
  CHECK(world.head("").header("x-account-quota-count") == "0");
  CHECK(world.post("", {{"x-account-quota-bytes", "-1"}}).status == 400);
  CHECK(world.post("", {{"x-account-quota-bytes-policy-gold", "1"}}).status == 400);
  CHECK(world.post("", {{"x-remove-account-quota-bytes", "x"}}).status == 204);
  CHECK_FALSE(world.head("").has("x-account-quota-bytes"));
  CHECK(world.get("/photos").status == 403);
}

TEST_CASE("swift: a user with a Deny statement neither sees nor sets TempURL keys") {
  SwiftWorld world;
  world.post("", {{"x-account-meta-temp-url-key", "secret"}});
  world.token = world.add_user("ann");
  const auto set_policy = [&](const std::string& name, const std::string& statement) {
    const iam::Actor actor(iam::root_of("default"), "acme");
    const std::string policy = R"({"Version":"2012-10-17","Statement":[)" + statement + "]}";
    REQUIRE(world.sim.run(world.accounts.put_inline_policy(Context(), actor, {iam::Holder::Kind::user, "ann"}, name, policy)));
  };
  set_policy("all", R"({"Effect":"Allow","Action":"s3:*","Resource":"*"})");
  CHECK(world.head("").header("x-account-meta-temp-url-key") == "secret");
  set_policy("but", R"({"Effect":"Deny","Action":"s3:*","Resource":"arn:aws:s3:::payroll/*"})");
  CHECK_FALSE(world.head("").has("x-account-meta-temp-url-key"));
  CHECK(world.post("", {{"x-account-meta-temp-url-key-2", "mine"}}).status == 403);
  CHECK(world.post("", {{"x-account-access-control", R"({"admin":["other"]})"}}).status == 403);
  CHECK(world.post("", {{"x-account-meta-color", "red"}}).status == 204);
}

TEST_CASE("swift: a key without a creator allows only what all who could have seen it may do") {
  SwiftWorld world;
  for (const std::string container : {"/open", "/payroll"}) {
    world.put(container);
    world.put(container + "/a", "text");
  }
  const auto use_key = [&] {
    auto settings = world.sim.run(world.handler.settings(Context(), "AUTH_acme", "")).value();
    world.grant.identity = iam::make_stand_in(world.directory, "acme", "tempurl", iam::StandInRights::full);
    world.grant.creator = settings.account_creators["temp-url-key"];
  };
  const auto add_user = [&](const std::string& name, const std::string& resources) {
    world.add_user(name);
    const iam::Actor actor(iam::root_of("default"), "acme");
    const std::string policy = R"({"Statement":{"Effect":"Allow","Action":"s3:*",)" + resources + "}}";
    REQUIRE(world.sim.run(world.accounts.put_inline_policy(Context(), actor, {iam::Holder::Kind::user, name}, "p", policy)));
  };
  const iam::Accounts::SwiftEdit store_key_alone = [](std::string& content) {
    gateway::objects::Account account;
    metadata::Pair& key = *account.add_metadata();
    key.set_name("temp-url-key");
    key.set_value("secret");
    content = account.SerializeAsString();
    return Result<void>();
  };
  REQUIRE(world.sim.run(world.accounts.change_swift(Context(), "acme", store_key_alone)));
  use_key();
  CHECK(world.grant.creator.empty());
  add_user("ann", R"("Resource":"arn:aws:s3:::open/*")");
  CHECK(world.get("/payroll/a").body == "text");
  add_user("dev", R"("NotResource":"arn:aws:s3:::payroll/*")");
  CHECK(world.get("/open/a").body == "text");
  CHECK(world.get("/payroll/a").status == 401);
  world.grant = {};
  REQUIRE(world.post("", {{"x-account-meta-temp-url-key", "secret"}}).status == 204);
  use_key();
  CHECK(world.get("/payroll/a").body == "text");
}

TEST_CASE("swift: a user with a quota can set a TempURL key") {
  SwiftWorld world;
  world.token = world.add_user("ann");
  const iam::Accounts::Edit edit = [](iam::TenantData& data) {
    iam::User& ann = *data.users.edit("ann");
    ann.add_attached("arn:aws:iam::aws:policy/AmazonS3FullAccess");
    ann.mutable_limits()->set_bytes(1000);
    return Result<void>();
  };
  REQUIRE(world.sim.run(world.accounts.change(Context(), iam::Actor(iam::root_of("default"), "acme"), edit)));
  CHECK(world.post("", {{"x-account-meta-temp-url-key", "secret"}}).status == 204);
}

TEST_CASE("swift: the segments of a manifest that is stored with a lock are not deleted with it") {
  SwiftWorld world;
  world.use_default_tenant();
  REQUIRE(world.s3("PUT", "/vault", {{"x-amz-bucket-object-lock-enabled", "true"}}).status == 200);
  world.put("/parts");
  world.put("/parts/1", "text");
  REQUIRE(world.put("/vault/big?multipart-manifest=put", R"([{"path":"/parts/1"}])").status == 201);
  metadata::Command hold;
  hold.mutable_change_version()->set_bucket(world.sim.run(world.metadata.bucket(Context(), "vault"))->id());
  hold.mutable_change_version()->set_key("big");
  hold.mutable_change_version()->set_legal_hold(true);
  world.metadata.apply(hold);
  CHECK(world.remove("/vault/big?multipart-manifest=delete&async=on").status == 403);
  CHECK(world.get("/vault/big").body == "text");
}

TEST_CASE("swift: a tenant that shares its names does not see the other's TempURL keys") {
  SwiftWorld world;
  world.put("/c", "", {{"x-container-meta-temp-url-key", "secret"}, {"x-container-read", ".r:*,.rlistings"}});
  iam::NewTenant sharing;
  sharing.names_of = "acme";
  world.token = world.add_tenant("globex", sharing);
  world.root = "/v1/AUTH_globex";
  CHECK(world.head("/c").status == 204);
  CHECK_FALSE(world.head("/c").has("x-container-meta-temp-url-key"));
  CHECK(world.sim.run(world.handler.settings(Context(), "AUTH_globex", "c"))->container.empty());
}

TEST_CASE("swift: only a reseller admin creates and deletes accounts, and only empty ones") {
  SwiftWorld world;
  world.put("/photos");
  CHECK(world.put("").status == 403);
  CHECK(world.remove("").status == 403);
  world.token = world.operator_token;
  CHECK(world.put("").status == 202);
  CHECK(world.remove("").status == 409);
  world.root = "/v1/AUTH_No_Tenant";
  CHECK(world.put("").status == 400);
  world.root = "/v1/AUTH_fresh";
  CHECK(world.put("", "", {{"x-account-access-control", "["}}).status == 400);
  CHECK(world.put("", "", {{"x-account-meta-color", "red"}}).status == 201);
  CHECK(world.head("").header("x-account-meta-color") == "red");
  CHECK(world.directory.tenant("fresh")->keys().empty());
  CHECK(world.remove("?bulk_delete").status == 400);
  CHECK(world.remove("").status == 204);
  CHECK(world.remove("").status == 404);
  CHECK(world.put("").status == 409);
}

TEST_CASE("swift: a service account needs the tokens of both its user and a service") {
  SwiftWorld world;
  const std::string service = world.add_user("glance"), other_user = world.add_user("ann");
  const std::string stranger = world.add_tenant("other");
  world.add_tenant("service-acme");
  world.root = "/v1/SERVICE_acme";
  const auto status_with = [&](const std::string& user, const std::string& vouching) {
    world.token = user;
    return world.put("/images", "", {{"x-service-token", vouching}}).status;
  };
  CHECK(status_with(world.owner_token, "") == 403);
  CHECK(status_with(world.owner_token, other_user) == 403);
  CHECK(status_with(world.owner_token, "AUTH_tkforged") == 401);
  CHECK(status_with(service, service) == 403);
  CHECK(status_with(stranger, service) == 403);
  CHECK(status_with("", service) == 401);
  CHECK(status_with(world.owner_token, service) == 201);
  CHECK(world.put("/images/a", "text", {{"x-service-token", service}}).status == 201);
  CHECK(world.get("/images/a").status == 403);
  CHECK(world.get("/images/a", {{"x-service-token", service}}).body == "text");
  world.root = "/v1/AUTH_acme";
  CHECK(world.get("").status == 204);
  world.put("/public", "", {{"x-container-read", ".r:*"}});
  world.put("/public/a", "text");
  world.root = "/v1/SERVICE_acme";
  const SwiftWorld::Headers copy{{"x-service-token", service}, {"x-copy-from", "public/a"}, {"x-copy-from-account", "AUTH_acme"}};
  CHECK(world.put("/images/b", "", copy).status == 403);
}

TEST_CASE("swift: /info answers OPTIONS, and has no section for administrators") {
  SwiftWorld world;
  world.root = "/info";
  CHECK(world.send("OPTIONS", "").header("allow") == "HEAD, GET, OPTIONS");
  CHECK(world.get("?swiftinfo_sig=00&swiftinfo_expires=1").status == 403);
}

}  // namespace
}  // namespace gabion::test
