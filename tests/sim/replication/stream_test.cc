// A Stream between a bucket that is being written and a target that fails, with crashes at random moments.
#include <catch2/catch_test_macros.hpp>

#include "common/log.h"
#include "tests/sim/replication/fakes.h"

namespace gabion::replication::test {
namespace {

using namespace std::chrono_literals;

class Rig {
 public:
  explicit Rig(std::uint64_t seed) : world(seed) {
    log::set_level("error");
    route.rules.emplace_back().set_delete_markers(true);
    restart(stored, false, world.clock().wall() + 1);
  }
  ~Rig() { crash(); }

  void start() {
    weather.dead = false;
    Stream::Needs needs{source, world.clock(), OpaqueIds(), slots_, totals_, {}, {}, 20, 6};
    needs.connect = [this] { return connect(); };
    needs.save = [this](Progress progress) { return save(std::move(progress)); };
    stream.emplace(std::move(needs), route, stored);
    gate_.emplace();
    spawn(world.executor(), *gate_, "stream", stream->run());
  }
  void crash() {
    weather.dead = true;
    stream->stop();
    world.run(gate_->close());
  }
  void settle() {
    weather.failures = 0;
    const auto is_done = [&] { return stored.cursor() == "-/" + std::to_string(source.changes.size()) && stored.scan_us() == 0; };
    for (int i = 0; i < 600 && (i < 2 || !is_done() || stored.pending_objects() != 0); ++i) world.run_for(1s);
    REQUIRE(is_done());
  }
  // Markers never follow each other, as a restart may join those.
  void act() {
    Rng& rng = world.rng();
    const std::string key = "k" + std::to_string(rng.below(1 + rng.below(25)));
    std::vector<metadata::Version>& versions = source.keys[key];
    const std::uint64_t choice = rng.below(10);
    if (choice == 0 && !versions.empty()) {
      metadata::Version& version = versions[rng.below(versions.size())];
      if (!version.delete_marker() && !versions.back().delete_marker()) source.tag(key, version);
    } else {
      source.write(key, choice < 3 && (versions.empty() || !versions.back().delete_marker()));
    }
  }
  void check_equal() {
    for (const auto& [key, versions] : source.keys) {
      INFO(key);
      const std::vector<FakeTarget::Stored>& replicas = target.keys[key];
      REQUIRE(replicas.size() == versions.size());
      for (std::size_t i = 0; i < versions.size(); ++i) {
        REQUIRE(replicas[i].content == (versions[i].delete_marker() ? "" : content_of(versions[i])));
        if (!versions[i].tags().empty()) REQUIRE(replicas[i].tags.find(versions[i].tags(0).name()) != std::string::npos);
      }
    }
  }

  sim::SimWorld world;
  Weather weather{world};
  FakeSource source{weather};
  FakeTarget target{weather};
  Route route;
  Progress stored;
  std::optional<Stream> stream;
  std::size_t passed_unsent = 0;  // versions that a stored cursor had passed although the target lacked them

 private:
  task<Result<std::shared_ptr<s3client::Client>>> connect() {
    co_return std::shared_ptr<s3client::Client>(std::shared_ptr<void>(), &target);
  }
  task<Result<void>> save(Progress progress) {
    if (!co_await weather.step()) co_return Weather::failure();
    stored = std::move(progress);
    for (std::size_t i = 0; stored.scan_us() == 0 && i < FakeSource::delivered(stored.cursor()); ++i) {
      const Item& item = source.changes[i];
      if (item.version.delete_marker() || item.key.starts_with(target.refused)) continue;
      if (std::ranges::count(target.keys[item.key], content_of(item.version), &FakeTarget::Stored::content) == 0) ++passed_unsent;
    }
    co_return Result<void>();
  }

  Slots slots_{4};
  Totals totals_;
  std::optional<Gate> gate_;
};

TEST_CASE("every version arrives once and in order, whatever fails and whenever the sender crashes") {
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    INFO("seed " << seed);
    Rig rig(seed);
    Rng& rng = rig.world.rng();
    for (std::uint64_t i = rng.below(80); i != 0; --i) rig.act();
    rig.weather.failures = seed % 4 * 3;
    rig.start();
    for (int round = 0; round < 60; ++round) {
      for (std::uint64_t i = rng.below(6); i != 0; --i) rig.act();
      rig.world.run_for(std::chrono::milliseconds(rng.below(1500)));
      rig.target.away = rng.below(12) == 0;
      if (rng.below(6) != 0) continue;
      rig.crash();
      if (rng.below(6) == 0) restart(rig.stored, false, rig.world.clock().wall());
      rig.start();
    }
    rig.target.away = false;
    rig.settle();
    rig.check_equal();
    REQUIRE(rig.passed_unsent == 0);
    REQUIRE(rig.stored.failed().empty());
    REQUIRE(rig.stored.oldest_pending_us() == 0);
    REQUIRE(rig.stored.problem().empty());
  }
}

TEST_CASE("while the target is away, everything is counted as pending, also beyond the window") {
  Rig rig(1);
  rig.start();
  rig.settle();
  rig.target.away = true;
  const WallMicros began = rig.world.clock().wall();
  std::uint64_t bytes = 0;
  for (int i = 0; i < 500; ++i) {
    rig.source.write("k" + std::to_string(i), false);
    bytes += rig.source.changes.back().version.size();
  }
  rig.world.run_for(1h);
  CHECK(rig.stored.pending_objects() == 500);
  CHECK(rig.stored.pending_bytes() == bytes);
  CHECK(rig.stored.problem() == "injected");
  CHECK(lag_seconds(rig.stored, began + 90'000'001) == 90);
  CHECK(rig.source.released == 0);
  rig.target.away = false;
  rig.settle();
  rig.check_equal();
  CHECK(rig.stored.pending_bytes() == 0);
}

TEST_CASE("refused versions hold up no others, are never reported as completed, and can be retried") {
  Rig rig(2);
  rig.target.refused = "bad";
  rig.start();
  rig.settle();
  rig.source.write("good", false);
  for (int i = 0; i < 130; ++i) rig.source.write("bad" + std::to_string(i), false);
  rig.settle();
  CHECK(rig.stored.failed_size() == Stream::kFailuresListed);
  CHECK(failed_count(rig.stored) == 130);
  for (const auto& [key, versions] : rig.source.keys) {
    CHECK((status_of(rig.route, rig.stored, key, versions[0], true) == Status::completed) == (key == "good"));
  }
  rig.target.refused = "bad1";
  rig.stream->retry_failed();
  rig.settle();
  CHECK_FALSE(rig.stored.failed().empty());
  for (const FailedVersion& failed : rig.stored.failed()) CHECK(failed.key().starts_with("bad1"));
  CHECK(rig.target.keys["bad20"].size() == 1);
}

}  // namespace
}  // namespace gabion::replication::test
