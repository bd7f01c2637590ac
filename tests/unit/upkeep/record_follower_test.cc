#include "metadata/record_follower.h"

#include <catch2/catch_test_macros.hpp>

#include "gateway/upkeep/claims.h"
#include "tests/support/fakes/bare_metadata.h"
#include "tests/support/fakes/fake_records.h"
#include "tests/support/sim/sim.h"

namespace gabion::gateway::upkeep {
namespace {

// One node's way to records that several nodes share.
class RecordsOfNode final : public test::BareMetadata {
 public:
  explicit RecordsOfNode(test::FakeRecords& shared) : shared_(shared) {}
  task<Result<metadata::CommandResult>> commit(Context, metadata::Command command) override {
    metadata::CommandResult result;
    result.set_outcome(shared_.change(command.change_records()));
    result.set_revision(shared_.since({}).next.after);
    co_return result;
  }
  task<Result<metadata::RecordPage>> records(Context ctx, metadata::RecordPosition since, std::size_t) override {
    if (ctx.may_lag) co_return metadata::RecordPage{{}, since, false, false};
    metadata::RecordPage page = shared_.since(std::exchange(has_forgotten, false) ? metadata::RecordPosition() : since);
    if (page.anew) std::erase_if(page.records, [](const metadata::Record& record) { return record.erased(); });
    fetched += page.records.size();
    co_return page;
  }

  std::size_t fetched = 0;
  bool has_forgotten = false;  // what was erased, so that the next reader must start from the beginning

 private:
  test::FakeRecords& shared_;
};

struct TwoNodes {
  sim::SimWorld world{1};
  test::FakeRecords shared;
  RecordsOfNode here{shared}, there{shared};
  void write_there(const std::string& key) { REQUIRE(world.run(there.follower().write({}, key, "value"))); }
};

}  // namespace

TEST_CASE("a node fetches each record once, however many services read it") {
  TwoNodes w;
  for (const char* const key : {"a/1", "a/2", "b/1"}) w.write_there(key);
  CHECK(w.world.run(w.here.follower().count({}, "a/")).value() == 2);
  CHECK(w.world.run(w.here.follower().count({}, "b/")).value() == 1);
  Claims claims(w.here, w.world.clock(), "b/");
  REQUIRE(w.world.run(claims.catch_up({})));
  CHECK(claims.find("1").value == "value");
  CHECK(w.here.fetched == 3);
  w.write_there("a/3");
  CHECK(w.world.run(w.here.follower().count({}, "a/")).value() == 3);
  CHECK(w.here.fetched == 4);
}

TEST_CASE("claims lose what was erased, also when another reader has heard of it or the metadata has forgotten it") {
  for (const bool has_forgotten : {false, true}) {
    TwoNodes w;
    w.write_there("a/1");
    Claims claims(w.here, w.world.clock(), "a/");
    REQUIRE(w.world.run(claims.catch_up({})));
    REQUIRE(w.world.run(w.there.follower().erase({}, "a/1", claims.find("1").revision)));
    w.here.has_forgotten = has_forgotten;
    CHECK(w.world.run(w.here.follower().count({}, "a/")).value() == 0);
    REQUIRE(w.world.run(claims.catch_up({})));
    CHECK(claims.all().empty());
  }
}

TEST_CASE("a copy that lags undoes nothing that the claims have written") {
  TwoNodes w;
  w.write_there("a/erased");
  Claims claims(w.here, w.world.clock(), "a/");
  REQUIRE(w.world.run(claims.catch_up({})));
  w.write_there("other");
  REQUIRE(w.world.run(w.here.follower().count({}, "other")));
  REQUIRE(w.world.run(claims.erase({}, "erased", claims.find("erased").revision)));
  REQUIRE(w.world.run(claims.write({}, "written", 0, "mine")));
  REQUIRE(w.world.run(claims.catch_up(lagging({}))));
  CHECK(claims.all().size() == 1);
  CHECK(claims.find("written").value == "mine");
}

TEST_CASE("leased work runs on one node, which keeps the lease between rare steps and hands it on at its stop") {
  using std::chrono::minutes;
  TwoNodes w;
  bool has_work = false;
  std::string steps;
  const auto work_of = [&](RecordsOfNode& records, std::uint32_t node) {
    const Where where = under_lease(records, w.world.clock(), node, "job/", "lease", [&] { return has_work; });
    return PeriodicCall(w.world.clock(), {"job", "", minutes(10), where}, [&steps, node](Context) -> task<Result<void>> {
      steps += std::to_string(node);
      co_return Result<void>();
    });
  };
  PeriodicCall first = work_of(w.here, 1), second = work_of(w.there, 2);
  first.start(w.world.executor());
  w.world.run_for(minutes(1));
  CHECK(w.shared.since({}).records.empty());
  has_work = true;
  w.world.run_for(minutes(1));
  second.start(w.world.executor());
  w.world.run_for(minutes(25));
  CHECK(steps == "111");
  w.world.run(first.stop());
  w.world.run_for(std::chrono::seconds(3));
  CHECK(steps == "1112");
  w.world.run(second.stop());
}

}  // namespace gabion::gateway::upkeep
