// Several gateways that share a quota, users, and bandwidth in simulated time.
#include <catch2/catch_test_macros.hpp>

#include "gateway/limits/limiter.h"
#include "tests/support/fakes/bare_metadata.h"
#include "tests/support/sim/sim.h"

namespace gabion::test {
namespace {

namespace iam = gateway::iam;
using namespace gateway::limits;  // NOLINT: the subject of every line here
using namespace std::chrono_literals;

constexpr const char* kBob = "AIDABOB";

// Knows what was stored, by writer, and takes its time to tell.
class Ledger final : public BareMetadata {
 public:
  explicit Ledger(Clock& clock) : clock_(clock) {}
  task<Result<std::vector<metadata::GroupId>>> groups(Context) override { co_return std::vector<metadata::GroupId>{0}; }
  task<Result<std::vector<metadata::Bucket>>> buckets(Context) override {
    std::vector<metadata::Bucket> all(1);
    all.front().set_id(1);
    all.front().set_name("acme:photos");
    all.front().set_owner("acme");
    co_return all;
  }
  task<Result<metadata::Object>> object(Context, metadata::BucketId, std::string, With) override {
    co_return Error(Errc::not_found, "there is none");
  }
  task<Result<std::vector<metadata::BucketUsage>>> usage(Context, metadata::GroupId, UsagePosition after, std::size_t) override {
    std::vector<metadata::BucketUsage> rows;
    for (const auto& [writer, bytes] : stored) {
      if (after.bucket != 0 && writer <= after.writer) continue;
      metadata::BucketUsage& row = rows.emplace_back();
      row.set_bucket(1);
      row.set_owner("acme");
      row.set_writer(writer);
      row.add_classes()->set_bytes(bytes);
    }
    co_await clock_.sleep(10ms);
    co_return rows;
  }
  std::uint64_t sum() const {
    std::uint64_t out = 0;
    for (const auto& [writer, bytes] : stored) out += bytes;
    return out;
  }
  std::map<std::string, std::uint64_t> stored;

 private:
  Clock& clock_;
};

struct Cluster {
  explicit Cluster(unsigned gateways) {
    data.tenant.set_id("T1");
    data.tenant.set_name("acme");
    for (unsigned i = 0; i < gateways; ++i) {
      Limiter::Options options;
      options.metadata = &ledger;
      options.clock = &world.clock();
      options.executor = world.executor();
      limiters.push_back(std::make_unique<Limiter>(options));
      limiters.back()->set_gateways(gateways);
    }
  }
  void tell() {
    const auto view = std::make_shared<const iam::TenantView>(data, box, nullptr);
    for (auto& limiter : limiters) limiter->follow({view});
  }
  void add_user(const char* id, std::uint64_t bytes) {
    iam::User user;
    user.set_id(id);
    user.set_name(id);
    user.mutable_limits()->set_bytes(bytes);
    data.users.put(user);
  }
  // An upload that takes a while.
  task<Result<void>> upload(Limiter& at, std::string user, std::uint64_t bytes, Duration takes) {
    Permit permit(&at);
    Claim claim;
    claim.sender = claim.owner = "acme";
    claim.user = user;
    CO_CHECK(co_await permit.begin(Context(), claim));
    Growth growth;
    growth.amount = {bytes, 1};
    CO_CHECK(co_await permit.grow(Context(), growth));
    co_await world.clock().sleep(takes);
    CO_CHECK(co_await permit.confirm());
    ledger.stored[user] += bytes;
    co_return Result<void>();
  }
  task<void> upload_many(Limiter& at, std::uint64_t bytes) {
    while (co_await upload(at, "", bytes, 1ms)) continue;
  }

  sim::SimWorld world{1};
  Ledger ledger{world.clock()};
  iam::SecretBox box{SecretKey::random(world.rng())};
  iam::TenantData data;
  std::vector<std::unique_ptr<Limiter>> limiters;
};

TEST_CASE("gateways that write at once pass a quota by no more than is under way while they ask") {
  Cluster cluster(4);
  cluster.data.tenant.mutable_limits()->set_bytes(1'000'000);
  cluster.tell();
  Gate gate;
  for (auto& limiter : cluster.limiters) {
    for (int i = 0; i < 4; ++i) spawn(cluster.world.executor(), gate, "upload", cluster.upload_many(*limiter, 1000));
  }
  cluster.world.run(gate.close());
  CHECK(cluster.ledger.sum() >= 1'000'000);
  CHECK(cluster.ledger.sum() <= 1'020'000);
}

TEST_CASE("an upload that took long is refused when others have used up the quota meanwhile") {
  Cluster cluster(2);
  cluster.data.tenant.mutable_limits()->set_bytes(1000);
  cluster.tell();
  std::vector<task<Result<void>>> uploads;
  uploads.push_back(cluster.upload(*cluster.limiters[0], "", 800, 10s));
  uploads.push_back(cluster.upload(*cluster.limiters[1], "", 800, 5s));
  for (auto& limiter : cluster.limiters) limiter->start();
  const auto results = cluster.world.run(gather(std::move(uploads)));
  REQUIRE(!results[0]);
  CHECK(results[0].error().code == Errc::too_large);
  CHECK(results[1].has_value());
  for (auto& limiter : cluster.limiters) cluster.world.run(limiter->stop());
}

TEST_CASE("users have quotas of their own within their tenant's") {
  Cluster cluster(1);
  cluster.add_user(kBob, 100);
  cluster.data.tenant.mutable_limits()->set_bytes(150);
  cluster.tell();
  Limiter& gateway = *cluster.limiters.front();
  const auto upload = [&](const char* user, std::uint64_t bytes) {
    return cluster.world.run(cluster.upload(gateway, user, bytes, 0ms)).has_value();
  };
  CHECK(!upload(kBob, 101));
  CHECK(upload(kBob, 100));
  CHECK(!upload(kBob, 1));
  CHECK(upload("AIDAEVE", 50));
  CHECK(!upload("AIDAEVE", 1));
  cluster.ledger.stored[kBob] = 0;
  CHECK(upload(kBob, 1));
}

TEST_CASE("limits that change go on from what is known, and those that are gone do not count") {
  Cluster cluster(1);
  cluster.data.tenant.mutable_limits()->set_requests_per_second(1);
  cluster.tell();
  Limiter& gateway = *cluster.limiters.front();
  const auto request = [&] { return cluster.world.run(cluster.upload(gateway, "", 1, 0ms)); };
  CHECK(request().has_value());
  CHECK(request().error().code == Errc::exhausted);
  cluster.data.tenant.mutable_limits()->set_bytes(100);
  cluster.tell();
  CHECK(request().error().code == Errc::exhausted);
  cluster.data.tenant.clear_limits();
  cluster.tell();
  CHECK(request().has_value());
}

task<void> receive(Limiter& gateway, int pieces) {
  Permit permit(&gateway);
  Claim claim;
  claim.sender = claim.owner = "acme";
  (void)co_await permit.begin(Context(), claim);
  for (int i = 0; i < pieces; ++i) co_await permit.pay(Permit::Direction::in, 64 * KiB);
}

TEST_CASE("bandwidth is shared by the requests of a tenant, and by gateways") {
  Cluster cluster(2);
  cluster.data.tenant.mutable_limits()->set_bytes_in_per_second(2 * MiB);
  cluster.tell();
  const TimePoint start = cluster.world.clock().now();
  Gate gate;
  for (int i = 0; i < 4; ++i) {
    spawn(cluster.world.executor(), gate, "receive", receive(*cluster.limiters.front(), 4 * 16));
  }
  cluster.world.run(gate.close());
  // 16 MiB at 1 MiB a second, the first of them at once.
  const Duration took = cluster.world.clock().now() - start;
  CHECK(took >= 14900ms);
  CHECK(took <= 15100ms);
}

}  // namespace
}  // namespace gabion::test
