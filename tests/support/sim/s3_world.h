// An S3 server in memory, for tests of the operations: the handler over MemoryMetadata and MemoryData on a simulated
// clock, and a client that signs.
//
//   S3World world;
//   world.put("/bucket");
//   const Answer answer = world.send("PUT", "/bucket/key", {}, "text");
//   CHECK(answer.status == 200);
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/crypto/digest.h"
#include "gateway/s3/s3_handler.h"
#include "tests/support/fakes/fake_exchange.h"
#include "tests/support/fakes/memory_data.h"
#include "tests/support/fakes/newest_level.h"
#include "tests/support/helpers/s3_signer.h"
#include "tests/support/sim/sim.h"

namespace gabion::test {

// A clock that stands still until it is told otherwise.
class HandClock final : public Clock {
 public:
  TimePoint now() const override { return TimePoint(std::chrono::microseconds(wall_)); }
  WallMicros wall() const override { return wall_; }
  task<void> sleep(Duration duration) override {
    slept += duration;
    co_return;
  }
  void advance(std::chrono::microseconds by) { wall_ += static_cast<WallMicros>(by.count()); }

  Duration slept{};  // would have been, in all

 private:
  WallMicros wall_ = kNow;
};

// Everybody whom a test knows, by access key. All have the same secret. The root of "acme" is there from the start.
class KnownCredentials final : public gateway::iam::FixedCredentials {
 public:
  // Buckets of tenants with the default one's id are made without a look at the tenant's record, which nobody writes here.
  KnownCredentials() { add(std::string(kAccessKey), gateway::iam::root_of("acme", "default")); }
  void add(std::string access_key, gateway::iam::IdentityPtr who) { known_[std::move(access_key)] = std::move(who); }
  std::optional<gateway::s3::Credential> find(std::string_view access_key, std::string_view session_token) const override {
    const auto found = known_.find(access_key);
    if (found == known_.end() || !session_token.empty()) return std::nullopt;
    gateway::s3::Credential out;
    out.access_key = found->first;
    out.secret_key = kSecretKey;
    out.identity = found->second;
    return out;
  }
  bool has_tenant(std::string_view name) const override {
    return std::any_of(known_.begin(), known_.end(), [&](const auto& known) { return known.second->tenant == name; });
  }
  gateway::iam::TenantTraits traits(std::string_view tenant) const override {
    const auto found = traits_of.find(tenant);
    return found == traits_of.end() ? gateway::iam::TenantTraits(tenant) : found->second;
  }
  std::string tenant_of_email(std::string_view email) const override {
    const auto found = emails.find(email);
    return found == emails.end() ? std::string() : found->second;
  }

  std::string default_class(std::string_view) const override { return storage_class; }

  std::string storage_class;  // of what is stored without naming one
  std::map<std::string, gateway::iam::TenantTraits, std::less<>> traits_of;  // of tenants that are not like all
  std::map<std::string, std::string, std::less<>> emails;                    // to tenants

 private:
  std::map<std::string, gateway::iam::IdentityPtr, std::less<>> known_;
};

struct Answer {
  int status = 0;
  std::string body;
  std::uint64_t content_length = 0;
  std::vector<gateway::http::Header> headers;

  // The header of this name in any case; empty when absent.
  std::string header(std::string_view name) const {
    for (const auto& header : headers) {
      if (equals_ignoring_case(header.name, name)) return header.value;
    }
    return {};
  }
  bool has(std::string_view name) const {
    for (const auto& header : headers) {
      if (equals_ignoring_case(header.name, name)) return true;
    }
    return false;
  }
  // The text of the first element of this name in the body, still escaped; empty when absent.
  std::string element(std::string_view tag) const {
    const std::string open = "<" + std::string(tag) + ">";
    const auto from = body.find(open);
    if (from == std::string::npos) return {};
    return body.substr(from + open.size(), body.find("</" + std::string(tag) + ">", from) - from - open.size());
  }
  std::vector<std::string> elements(std::string_view tag) const {
    std::vector<std::string> out;
    const std::string open = "<" + std::string(tag) + ">";
    for (auto at = body.find(open); at != std::string::npos; at = body.find(open, at + 1)) {
      out.push_back(body.substr(at + open.size(), body.find("</" + std::string(tag) + ">", at) - at - open.size()));
    }
    return out;
  }
  std::string code() const { return element("Code"); }
};

struct S3World {
  using Headers = std::vector<gateway::http::Header>;

  explicit S3World(gateway::s3::Options options = {}, gateway::audit::Trail* audit = nullptr)
      : metadata(clock), data(metadata),
        layer(options, metadata, data, credentials, clock, rng, {audit, &meter, nullptr, &check_code}),
        handler(std::move(options), layer, metrics, {[this] { return ready; }}) {
    raise_to_newest_level(metadata);
  }

  Answer run(FakeExchange& exchange) {
    sim::SimWorld world(1);
    world.run(front->handle(exchange));
    Answer out;
    out.status = exchange.status();
    out.body = exchange.body();
    out.content_length = exchange.content_length();
    out.headers = exchange.headers();
    return out;
  }

  gateway::http::RequestHead head(std::string method, std::string target, Headers headers = {}) const {
    bool has_host = false;
    for (const auto& header : headers) has_host |= equals_ignoring_case(header.name, "host");
    if (!has_host) headers.insert(headers.begin(), {"host", "s3.example.com"});
    return request(std::move(method), std::move(target), std::move(headers));
  }

  // Signed in the header by `sender`, with the hash of the body.
  Answer send(std::string method, std::string target, Headers headers = {}, std::optional<std::string> body = {}) {
    if (body && !has_length(headers)) headers.push_back({"content-length", std::to_string(body->size())});
    SignOptions options;
    options.payload_hash = hex_encode(as_bytes(sha256(as_bytes(body.value_or("")))));
    options.timestamp = amz_date(clock.wall());
    options.access_key = sender;
    options.scope = options.timestamp.substr(0, 8) + "/us-east-1/s3/aws4_request";
    auto sent = head(std::move(method), std::move(target), std::move(headers));
    FakeExchange exchange(sender.empty() ? std::move(sent) : sign(std::move(sent), options),
                          body ? std::vector<std::string>{*body} : std::vector<std::string>{});
    return run(exchange);
  }

  Answer send_unsigned(std::string method, std::string target, Headers headers = {}) {
    FakeExchange exchange(head(std::move(method), std::move(target), std::move(headers)));
    return run(exchange);
  }

  Answer put(const std::string& target, const std::string& body = "", Headers headers = {}) {
    return send("PUT", target, std::move(headers), body);
  }
  Answer get(const std::string& target, Headers headers = {}) { return send("GET", target, std::move(headers)); }

  // Every device shows 123456.
  static task<Result<bool>> check_code(Context, gateway::iam::IdentityPtr, std::string, std::string code) {
    co_return code == "123456";
  }

  static bool has_length(const Headers& headers) {
    for (const auto& header : headers) {
      if (equals_ignoring_case(header.name, "content-length") || equals_ignoring_case(header.name, "transfer-encoding")) {
        return true;
      }
    }
    return false;
  }

  HandClock clock;
  SeededRng rng{7};
  KnownCredentials credentials;
  std::string sender{kAccessKey};  // access key; empty: requests are not signed
  MemoryMetadata metadata;
  MemoryData data;
  bool ready = true;
  gateway::s3::S3Metrics metrics;
  gateway::usage::Meter meter;
  gateway::objects::Layer layer;
  gateway::s3::S3Handler handler;
  gateway::http::Handler* front = &handler;  // what answers: a test may put another one there
};

}  // namespace gabion::test
