// Long polls: who is woken, when, and what waiting costs.
#include "gateway/objects/change_watcher.h"

#include <catch2/catch_test_macros.hpp>
#include <list>

#include "tests/support/fakes/bare_metadata.h"
#include "tests/support/fakes/memory_groups.h"
#include "tests/unit/metadata/commands.h"

namespace gabion::test {
namespace {

using gateway::objects::ChangeWatcher;
using std::chrono::milliseconds;
using std::chrono::seconds;

class UnreliableChanges final : public BareMetadata {
 public:
  explicit UnreliableChanges(metadata::Metadata& real) : real_(real) {}
  task<Result<std::vector<metadata::GroupId>>> groups(Context ctx) override { return real_.groups(ctx); }
  task<Result<metadata::ChangedBuckets>> changed_buckets(Context ctx, metadata::GroupId group,
                                                         metadata::ChangePosition since) override {
    ++questions;
    if (down) co_return Error(Errc::unavailable, "the group has no leader");
    co_return co_await real_.changed_buckets(ctx, group, forgets ? std::nullopt : since);
  }
  int questions = 0;
  bool down = false;
  bool forgets = false;

 private:
  metadata::Metadata& real_;
};

struct WatcherWorld {
  WatcherWorld() { watcher.start(world.executor()); }
  ~WatcherWorld() {
    world.run(watcher.stop());
    world.run(polls.close());
  }
  metadata::CommandResult commit(metadata::Command command) {
    return world.run(gateway.metadata().commit(Context(), std::move(command))).value();
  }
  void change(metadata::BucketId bucket) {
    REQUIRE(commit(metadata::test::put(bucket, "k", "v")).outcome() == metadata::APPLIED);
  }
  // A client that polls until the watcher stops. Gives the number of times that it was woken.
  int& poll(metadata::BucketId bucket) {
    int& woken = counts.emplace_back();
    spawn(world.executor(), polls, "poll", keep_waiting(watcher.watch(bucket), woken));
    return woken;
  }
  task<void> keep_waiting(ChangeWatcher::Watch watch, int& woken) {
    while (co_await watch.wait(world.clock().now() + std::chrono::hours(1))) ++woken;
  }
  // Past the first answer, which is "unknown".
  void settle() {
    world.run_for(seconds(5));
    for (int& count : counts) count = 0;
    changes.questions = 0;
  }

  sim::SimWorld world{1};
  MemoryGroups groups{world};
  GroupsGateway gateway{world, groups};
  UnreliableChanges changes{gateway.metadata()};
  ChangeWatcher watcher{changes, world.clock()};
  const metadata::BucketId a = commit(metadata::test::create_bucket("a")).bucket().id();
  const metadata::BucketId b = commit(metadata::test::create_bucket("b")).bucket().id();
  std::list<int> counts;
  Gate polls;
};

}  // namespace

TEST_CASE("a change wakes the waiters of its bucket only, and idle waiters cost four questions a second") {
  WatcherWorld w;
  for (int i = 0; i < 2000; ++i) w.poll(w.b);
  const int& woken = w.poll(w.a);
  w.settle();
  w.world.run_for(seconds(10));
  CHECK(w.changes.questions == 40);
  w.change(w.a);
  w.world.run_for(ChangeWatcher::kInterval + milliseconds(1));
  CHECK(woken == 1);
  w.world.run_for(seconds(5));
  CHECK(std::count(w.counts.begin(), w.counts.end(), 0) == 2000);
  CHECK(woken == 1);
}

TEST_CASE("a change between the watch and the wait is seen, and nothing is asked without waiters") {
  WatcherWorld w;
  auto watch = w.watcher.watch(w.a);
  const auto wait = [&] { return w.world.run(watch.wait(w.world.clock().now() + seconds(3))); };
  w.change(w.a);
  CHECK(wait());
  const TimePoint began = w.world.clock().now();
  CHECK_FALSE(wait());
  CHECK(w.world.clock().now() - began == seconds(3));
  w.settle();
  w.change(w.a);
  w.world.run_for(seconds(60));
  CHECK(w.changes.questions == 0);
  CHECK(wait());
}

TEST_CASE("a group that fails or forgets loses no change and does not make the waiters spin") {
  WatcherWorld w;
  const int& changed = w.poll(w.a);
  const int& other = w.poll(w.b);
  w.settle();
  SECTION("a short failure") {
    w.changes.down = true;
    w.change(w.a);
    w.world.run_for(seconds(3));
    w.changes.down = false;
    w.world.run_for(seconds(1));
    CHECK(changed == 1);
    CHECK(other == 0);
  }
  SECTION("a long failure") {
    w.changes.down = true;
    w.world.run_for(3 * ChangeWatcher::kSilenceMax + seconds(1));
    CHECK(other == 3);
  }
  SECTION("unknown answers, the last of them right after all were woken") {
    w.changes.forgets = true;
    w.world.run_for(4 * ChangeWatcher::kWakeAllGap + milliseconds(300));
    CHECK(changed == 5);
    w.change(w.a);
    w.world.run_for(milliseconds(300));
    w.changes.forgets = false;
    w.world.run_for(seconds(10));
    CHECK(changed == 6);
  }
}

TEST_CASE("a bucket is still watched after it has moved to a new group") {
  WatcherWorld w;
  const int& woken = w.poll(w.b);
  w.settle();
  w.groups.split(w.b, "");
  w.settle();
  w.change(w.b);
  w.world.run_for(milliseconds(300));
  CHECK(woken == 1);
}

TEST_CASE("stopping ends all waits, and later ones at once") {
  WatcherWorld w;
  const int& woken = w.poll(w.a);
  w.settle();
  const TimePoint began = w.world.clock().now();
  w.world.run(w.watcher.stop());
  w.world.run(w.polls.close());
  auto late = w.watcher.watch(w.a);
  CHECK_FALSE(w.world.run(late.wait(began + seconds(50))));
  CHECK(woken == 0);
  CHECK(w.world.clock().now() - began < seconds(1));
}

}  // namespace gabion::test
