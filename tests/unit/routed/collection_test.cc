// Garbage collection of long queues in several groups: its rate, what it leaves alone, and its metrics. Time is simulated.
#include <fmt/format.h>

#include "tests/unit/routed/copy_world.h"

namespace gabion::metadata::test {
namespace {

struct QueueWorld : CopyWorld {
  explicit QueueWorld(Collector::CollectorOptions options) : subject(store, with_readers(std::move(options))) {
    subject.add_to(registry);
    groups.split(bucket, "m");
  }
  // Reporting the readers takes two heartbeats, as in a cluster.
  Collector::CollectorOptions with_readers(Collector::CollectorOptions options) {
    options.pinned_elsewhere = [this](Context) { return report_readers(); };
    return options;
  }
  task<Result<std::vector<ManifestId>>> report_readers() {
    ++reports;
    co_await world.clock().sleep(std::chrono::seconds(1));
    co_return pinned;
  }
  // Deleted objects whose blocks are on no drive, half of them in each group.
  void queue_empty_objects(int count) {
    Manifest manifest = write(text_of(20'000));
    std::vector<std::string> keys;
    for (int i = 0; i < count; ++i) {
      keys.push_back(fmt::format("{}{}", i < count / 2 ? "a" : "z", i));
      manifest.mutable_blocks(0)->set_id(std::string(BlockId::random(world.rng()).raw()));
      Command command = put(bucket, keys.back(), "");
      command.mutable_put_object()->mutable_version()->set_size(20'000);
      *command.mutable_put_object()->mutable_manifest() = manifest;
      REQUIRE(commit(std::move(command)).outcome() == APPLIED);
    }
    for (const std::string& key : keys) erase(key);
  }
  std::uint64_t run() { return world.run(subject.run_once(Context())).value(); }
  std::uint64_t metric(const std::string& name) const {
    const std::string text = registry.render();
    return std::stoull(text.substr(text.find("\n" + name + " ") + name.size() + 2));
  }

  unsigned reports = 0;
  std::vector<ManifestId> pinned;
  Collector subject;
  MetricsRegistry registry;
};

}  // namespace

TEST_CASE("collection waits for the readers' reports once a round, not once a batch") {
  QueueWorld w({.batch = 50});
  w.queue_empty_objects(1200);
  CHECK(w.run() == 0);
  CHECK(w.metric("gabion_gc_backlog_entries") == 1200);
  CHECK(w.metric("gabion_gc_lag_seconds") == 0);
  w.world.run_for(std::chrono::minutes(70));
  CHECK(w.run() == 1200);
  CHECK(w.reports == 1);  // one round for both groups
  CHECK(w.metric("gabion_gc_backlog_entries") == 0);
  CHECK(w.metric("gabion_gc_lag_seconds") >= 600);
  CHECK(w.run() == 0);
  CHECK(w.metric("gabion_gc_lag_seconds") == 0);
}

TEST_CASE("the messages of a pass grow with the number of groups, not with its square") {
  QueueWorld w({});
  constexpr int kMore = 28;
  for (int i = 0; i < kMore; ++i) w.groups.split(w.bucket, fmt::format("n{:02}", i));
  for (int i = 0; i < kMore; ++i) {
    w.put_bytes(fmt::format("n{:02}", i), w.text_of(20'000));
    w.erase(fmt::format("n{:02}", i));
  }
  w.world.run_for(std::chrono::minutes(70));
  w.groups.answered = 0;
  CHECK(w.run() == kMore);
  CHECK(w.reports == 1);
  CHECK(w.groups.answered < 16 * (kMore + 2));
  CHECK(w.shards() == 0);
}

TEST_CASE("an entry that two groups have is erased by one of them in the same pass") {
  QueueWorld w({});
  w.put_bytes("a", w.text_of(20'000));
  REQUIRE(w.commit(w.copy_of("a", "z")).outcome() == APPLIED);
  w.erase("a");
  w.erase("z");
  w.world.run_for(std::chrono::minutes(70));
  CHECK(w.run() == 1);
  CHECK(w.shards() == 0);
}

TEST_CASE("collection in overlapping rounds keeps what is shared, read or in its grace period") {
  QueueWorld w({.batch = 2, .round_batches = 3});
  const std::string content = w.text_of(20'000);
  for (int i = 0; i < 40; ++i) w.put_bytes(fmt::format("a{}", i), content);
  const std::size_t each = w.shards() / 40;
  for (int i = 0; i < 40; i += 5) {
    REQUIRE(w.commit(w.copy_of(fmt::format("a{}", i), fmt::format("z{}", i))).outcome() == APPLIED);
  }
  w.pinned = {w.get(w.bucket, "a21")->version.manifest()};
  for (int i = 0; i < 40; ++i) {
    if (i != 13) w.erase(fmt::format("a{}", i));
  }
  w.world.run_for(std::chrono::minutes(70));
  w.erase("a13");
  CHECK(w.run() == 30);
  CHECK(w.reports == 7);  // 39 entries are due, six in a round
  CHECK(w.shards() == 10 * each);
  for (int i = 0; i < 40; i += 5) CHECK((w.bytes(fmt::format("z{}", i)) == content));
  w.pinned.clear();
  w.world.run_for(std::chrono::minutes(70));
  CHECK(w.run() == 2);
  CHECK(w.shards() == 8 * each);
}

TEST_CASE("collection drops no entry of a round in which some blocks were not erased") {
  std::function<bool()> collects = [] { return true; };
  QueueWorld w({.batch = 2, .collects_here = [&] { return collects(); }});
  const std::string content = w.text_of(20'000);
  for (int i = 0; i < 40; ++i) w.put_bytes(fmt::format("a{}", i), content);
  for (int i = 0; i < 40; ++i) w.erase(fmt::format("a{}", i));
  w.world.run_for(std::chrono::minutes(70));
  const std::size_t stored = w.shards();
  collects = [&] { return w.shards() > stored / 2; };  // another node takes over in the middle of the round
  CHECK(w.run() == 0);
  CHECK(w.shards() > 0);
  collects = [] { return true; };
  CHECK(w.run() == 40);
  CHECK(w.shards() == 0);
}

TEST_CASE("collection does not repeat its whole queue every pass while a drive is down") {
  QueueWorld w({});
  w.queue_empty_objects(20);
  w.world.run_for(std::chrono::minutes(70));
  w.drives[0]->faults.down = true;
  w.world.run(w.placement.refresh(Context()));
  CHECK(w.run() == 0);
  CHECK(w.run() == 0);
  CHECK(w.metric("gabion_gc_postponed_total") == 20);
  CHECK(w.metric("gabion_gc_lag_seconds") >= 600);
  w.world.run_for(std::chrono::minutes(31));
  CHECK(w.run() == 0);
  CHECK(w.metric("gabion_gc_postponed_total") == 40);
  w.drives[0]->faults.down = false;
  w.world.run(w.placement.refresh(Context()));
  CHECK(w.run() == 20);
}

TEST_CASE("collection trims the journals even while a node does not report its readers") {
  CopyWorld w;
  Collector::CollectorOptions options;
  options.pinned_elsewhere = [](Context) -> task<Result<std::vector<ManifestId>>> {
    co_return Error(Errc::unavailable, "a node is down");
  };
  Collector collector(w.store, std::move(options));
  w.put_bytes("a", w.text_of(20'000));
  w.erase("a");
  const auto journal = [&] {
    return w.world.run(w.gateway.metadata().journal(Context(), kRootGroup, w.bucket, 0, 10)).value().entries;
  };
  REQUIRE_FALSE(journal().empty());
  w.world.run_for(std::chrono::hours(8 * 24));
  CHECK_FALSE(w.world.run(collector.run_once(Context())).has_value());
  CHECK(journal().empty());
}

}  // namespace gabion::metadata::test
