// The Swift API and S3 over one object layer in memory, with real accounts and tokens, in simulated time.
//
//   SwiftWorld world;
//   CHECK(world.put("/photos").status == 201);  // paths are below the account of the tenant "acme"
#pragma once

#include <boost/json.hpp>
#include <catch2/catch_test_macros.hpp>

#include "gateway/iam/accounts.h"
#include "gateway/swift/auth/authenticator.h"
#include "gateway/swift/auth/tokens.h"
#include "gateway/swift/swift_handler.h"
#include "tests/support/fakes/fake_trail.h"
#include "tests/support/sim/s3_world.h"

namespace gabion::test {

namespace iam = gateway::iam;
namespace swift = gateway::swift;

inline std::string md5_hex(std::string_view text) { return hex_encode(as_bytes(md5(as_bytes(text)))); }

class SwiftWorld {
 public:
  using Headers = S3World::Headers;

  SwiftWorld() {
    raise_to_newest_level(metadata);
    operator_token = token_of(std::string(kAccessKey), std::string(kSecretKey));
    token = owner_token = add_tenant("acme");
  }

  // Each returns a token.
  std::string add_tenant(const std::string& name, const iam::NewTenant& more = {}) {
    const auto key = sim.run(accounts.create_tenant(Context(), iam::root_of("default"), name, more)).value();
    return token_of(key.id, key.secret);
  }
  std::string add_user(const std::string& name) {
    const iam::Actor actor(iam::root_of("default"), "acme");
    REQUIRE(sim.run(accounts.create_user(Context(), actor, iam::NewEntity(name))).has_value());
    const auto key = sim.run(accounts.create_key(Context(), actor, name, "", "")).value();
    return token_of(key.id, key.secret);
  }
  // S3 requests are signed by the default tenant's root, so Swift requests go to its account too.
  void use_default_tenant() {
    root = "/v1/AUTH_default";
    token = operator_token;
  }
  void advance(std::chrono::microseconds by) { sim.clock().jump_wall(by.count()); }

  Answer run(FakeExchange& exchange, task<void> work) {
    sim.run(std::move(work));
    advance(std::chrono::milliseconds(1));
    return {exchange.status(), exchange.body(), exchange.content_length(), exchange.headers()};
  }
  Answer send(const std::string& method, const std::string& path, Headers headers = {}, std::optional<std::string> body = {}) {
    if (!token.empty()) headers.push_back({"x-auth-token", token});
    if (body && !S3World::has_length(headers)) headers.push_back({"content-length", std::to_string(body->size())});
    FakeExchange exchange(request(method, root + path, std::move(headers)), {body.value_or("")});
    return run(exchange, handler.handle_granted(exchange, grant));
  }
  Answer put(const std::string& path, const std::string& body = "", Headers headers = {}) {
    return send("PUT", path, std::move(headers), body);
  }
  Answer get(const std::string& path, Headers headers = {}) { return send("GET", path, std::move(headers)); }
  Answer head(const std::string& path, Headers headers = {}) { return send("HEAD", path, std::move(headers)); }
  Answer post(const std::string& path, Headers headers = {}) { return send("POST", path, std::move(headers)); }
  Answer remove(const std::string& path, Headers headers = {}) { return send("DELETE", path, std::move(headers)); }
  boost::json::array list(const std::string& path) {
    return boost::json::parse(get(path, {{"accept", "application/json"}}).body).as_array();
  }

  Answer s3(const std::string& method, const std::string& target, Headers headers = {}, const std::string& body = "") {
    headers.push_back({"host", "s3.example.com"});
    headers.push_back({"content-length", std::to_string(body.size())});
    SignOptions options;
    options.payload_hash = hex_encode(as_bytes(sha256(as_bytes(body))));
    options.timestamp = amz_date(sim.clock().wall());
    options.scope = options.timestamp.substr(0, 8) + "/us-east-1/s3/aws4_request";
    FakeExchange exchange(sign(request(method, target, std::move(headers)), options), {body});
    return run(exchange, s3_handler.handle(exchange));
  }

  std::string root = "/v1/AUTH_acme";
  std::string token;  // empty: anonymous
  std::string owner_token, operator_token;
  swift::Grant grant;

  sim::SimWorld sim{1};
  MemoryMetadata metadata{sim.clock()};
  MemoryData data{metadata};
  FakeTrail trail;
  SecretKey master = SecretKey::random(sim.rng());
  iam::Directory directory{directory_options()};
  iam::Accounts accounts{accounts_options()};
  gateway::objects::Layer layer{s3_options(), metadata, data, directory, sim.clock(), sim.rng(), companions()};
  swift::Tokens tokens{directory, sim.clock(), {master, kTokenLifetime}};
  swift::Authenticator authenticator{tokens, nullptr, {"acme:glance"}};
  swift::SwiftMetrics metrics;
  swift::SwiftHandler handler{{layer, accounts, authenticator, true}, metrics};
  gateway::s3::S3Metrics s3_metrics;
  gateway::s3::S3Handler s3_handler{s3_options(), layer, s3_metrics, {[] { return true; }}};

 private:
  static constexpr WallMicros kTokenLifetime = 86'400'000'000;

  std::string token_of(const std::string& key, const std::string& secret) {
    REQUIRE(sim.run(directory.catch_up(Context())).has_value());
    return tokens.encode(tokens.sign_in(key, secret).value()).value();
  }
  gateway::objects::Companions companions() {
    gateway::objects::Companions out;
    out.audit = &trail;
    return out;
  }
  static gateway::s3::Options s3_options() {
    gateway::s3::Options options;
    options.customer_keys_in_clear = true;
    options.object_ownership = gateway::objects::Ownership::object_writer;  // the server's default
    return options;
  }
  iam::Directory::Options directory_options() {
    iam::Directory::Options options;
    options.metadata = &metadata;
    options.master = master;
    options.root_key = kAccessKey;
    options.root_secret = kSecretKey;
    options.clock = &sim.clock();
    options.executor = sim.executor();
    return options;
  }
  iam::Accounts::Options accounts_options() {
    iam::Accounts::Options options;
    options.metadata = &metadata;
    options.directory = &directory;
    options.clock = &sim.clock();
    options.rng = &sim.rng();
    return options;
  }
};

}  // namespace gabion::test
