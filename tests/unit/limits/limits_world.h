// A gateway whose tenants have limits, over a metadata service in memory.
#pragma once

#include <catch2/catch_test_macros.hpp>

#include "gateway/limits/limiter.h"
#include "tests/support/fakes/bare_metadata.h"
#include "tests/support/sim/s3_world.h"

namespace gabion::test {

namespace iam = gateway::iam;

// Tells how often it was asked what is stored, and may refuse to say.
class CountedMetadata final : public BareMetadata {
 public:
  explicit CountedMetadata(MemoryMetadata& all) : all_(all) {}

  task<Result<metadata::Bucket>> bucket(Context ctx, std::string name) override { return all_.bucket(ctx, std::move(name)); }
  task<Result<std::vector<metadata::Bucket>>> buckets(Context ctx) override { return all_.buckets(ctx); }
  task<Result<metadata::Object>> object(Context ctx, metadata::BucketId bucket, std::string key, With with) override {
    return all_.object(ctx, bucket, std::move(key), with);
  }
  task<Result<std::vector<metadata::GroupId>>> groups(Context ctx) override { return all_.groups(ctx); }
  task<Result<std::vector<metadata::BucketUsage>>> usage(Context ctx, metadata::GroupId group, UsagePosition after,
                                                         std::size_t limit) override {
    ++readings;
    if (down) co_return Error(Errc::unavailable, "the group does not answer");
    co_return co_await all_.usage(ctx, group, std::move(after), limit);
  }

  bool down = false;
  int readings = 0;

 private:
  MemoryMetadata& all_;
};

class LimitsWorld {
 public:
  LimitsWorld() { restart(); }

  // Another gateway on the same metadata, or this one after a restart, which knows nothing.
  void restart() {
    gateway::limits::Limiter::Options options;
    options.metadata = &counted;
    options.clock = &base.clock;
    options.executor = sim.executor();
    handler.reset();
    limiter = std::make_unique<gateway::limits::Limiter>(options);
    gateway::s3::Options with_websites;
    with_websites.website_domains["acme"] = {"web.example.com"};
    layer = std::make_unique<gateway::objects::Layer>(with_websites, base.metadata, base.data, base.credentials, base.clock,
                                                      base.rng, gateway::objects::Companions{nullptr, nullptr, limiter.get()});
    handler = std::make_unique<gateway::s3::S3Handler>(with_websites, *layer, metrics, gateway::s3::Health());
    tell();
  }
  // The limits in `acme` are known at once.
  void tell() {
    acme.tenant.set_id("default");
    acme.tenant.set_name("acme");
    limiter->follow({std::make_shared<const iam::TenantView>(acme, box, nullptr)});
  }
  iam::Limits& limits_of_bucket(const std::string& name) {
    iam::BucketLimits bucket;
    bucket.set_name(name);
    acme.buckets.put(bucket);
    return *acme.buckets.edit(name)->mutable_limits();
  }

  Answer send(std::string method, std::string target, S3World::Headers headers = {}, std::optional<std::string> body = {},
              std::vector<std::string> pieces = {}) {
    if (body && !S3World::has_length(headers)) headers.push_back({"content-length", std::to_string(body->size())});
    SignOptions options;
    options.payload_hash = hex_encode(as_bytes(sha256(as_bytes(body.value_or("")))));
    options.timestamp = amz_date(base.clock.wall());
    options.access_key = std::string(kAccessKey);
    options.scope = options.timestamp.substr(0, 8) + "/us-east-1/s3/aws4_request";
    if (body && pieces.empty()) pieces = {*body};
    return run(sign(base.head(std::move(method), std::move(target), std::move(headers)), options), std::move(pieces));
  }
  Answer run(gateway::http::RequestHead head, std::vector<std::string> pieces) {
    FakeExchange exchange(std::move(head), std::move(pieces));
    sim.run(handler->handle(exchange));
    Answer out;
    out.status = exchange.status();
    out.body = exchange.body();
    out.headers = exchange.headers();
    return out;
  }
  Answer put(const std::string& target, std::size_t size, S3World::Headers headers = {}) {
    return send("PUT", target, std::move(headers), std::string(size, 'x'));
  }

  sim::SimWorld sim{1};
  S3World base;
  CountedMetadata counted{base.metadata};
  iam::SecretBox box{SecretKey::random(base.rng)};
  iam::TenantData acme;
  gateway::s3::S3Metrics metrics;
  std::unique_ptr<gateway::limits::Limiter> limiter;
  std::unique_ptr<gateway::objects::Layer> layer;
  std::unique_ptr<gateway::s3::S3Handler> handler;
};

}  // namespace gabion::test
