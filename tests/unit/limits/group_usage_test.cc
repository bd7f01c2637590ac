// The copy of a group's usage: equal to a full read, at the cost of what has changed.
#include "gateway/limits/group_usage.h"

#include <fmt/format.h>

#include <catch2/catch_test_macros.hpp>

#include "tests/support/fakes/newest_level.h"
#include "tests/support/sim/sim.h"
#include "tests/unit/metadata/commands.h"

namespace gabion::test {
namespace {

using gateway::limits::GroupUsage;

class UsageSource final : public MemoryMetadata {
 public:
  using MemoryMetadata::MemoryMetadata;
  task<Result<std::vector<metadata::BucketUsage>>> usage(Context ctx, metadata::GroupId group, UsagePosition after,
                                                         std::size_t limit) override {
    if (down) co_return Error(Errc::unavailable, "the group has no leader");
    CO_TRY(auto page, co_await MemoryMetadata::usage(ctx, group, std::move(after), limit));
    rows += page.size();
    co_return page;
  }
  std::size_t rows = 0;
  bool down = false;
};

struct UsageWorld {
  UsageWorld() {
    raise_to_newest_level(source);
    for (int i = 0; i < 100; ++i) {
      buckets.push_back(source.apply(metadata::test::create_bucket(fmt::format("b{}", i))).bucket().id());
      write(buckets.back(), "k", "", 1);
    }
    REQUIRE(refresh().has_value());
    source.rows = 0;
  }
  void write(metadata::BucketId bucket, const std::string& key, const std::string& writer, std::size_t size) {
    metadata::Command command = metadata::test::put(bucket, key, std::string(size, 'x'));
    command.mutable_put_object()->mutable_version()->set_writer(writer);
    REQUIRE(source.apply(std::move(command)).outcome() == metadata::APPLIED);
  }
  Result<bool> refresh() { return world.run(usage.refresh(Context(), source)); }
  static std::string text_of(const GroupUsage& copy) {
    std::string text;
    for (const auto& [bucket, writers] : copy.buckets()) {
      for (const auto& [writer, amount, dividing] : writers)
        text += fmt::format("{}/{}={},{} ", bucket, writer, amount.bytes, amount.objects);
    }
    return text;
  }
  std::string read_anew() {
    GroupUsage fresh(metadata::kRootGroup);
    REQUIRE(world.run(fresh.refresh(Context(), source)).has_value());
    return text_of(fresh);
  }

  sim::SimWorld world{1};
  UsageSource source{world.clock()};
  GroupUsage usage{metadata::kRootGroup};
  std::vector<metadata::BucketId> buckets;
};

}  // namespace

TEST_CASE("usage is read again only of the buckets that have changed") {
  UsageWorld w;
  REQUIRE(w.refresh().has_value());
  CHECK(w.source.rows == 0);
  w.write(w.buckets[50], "k", "", 7);
  REQUIRE(w.refresh().has_value());
  CHECK(w.source.rows < 20);
  CHECK(w.usage.buckets().at(w.buckets[50]).at(0).amount.bytes == 7);
  CHECK(w.usage.buckets().size() == 100);
}

TEST_CASE("the copy of the usage equals a full read after any changes and failures") {
  UsageWorld w;
  for (int i = 0; i < 40; ++i) w.write(w.buckets[3], fmt::format("k{}", i), fmt::format("user{}", i), 2);
  for (int round = 0; round < 30; ++round) {
    w.source.down = round % 5 == 4;
    CHECK(w.refresh().has_value() != w.source.down);
    if (!w.source.down) REQUIRE(w.text_of(w.usage) == w.read_anew());
    for (std::uint64_t n = 1 + w.world.rng().below(6); n > 0; --n) {
      const metadata::BucketId bucket = w.buckets[w.world.rng().below(w.buckets.size())];
      if (n % 3 == 0)
        w.source.apply(metadata::test::remove(bucket, "k"));
      else
        w.write(bucket, "k", n % 2 == 0 ? "" : "user", n);
    }
  }
}

TEST_CASE("after a split the usage leaves out what the group lost, also before that is removed") {
  UsageWorld w;
  w.source.on_split = [](const metadata::SplitRange&, const std::shared_ptr<metadata::MemoryImage>&) {};
  metadata::Command split;
  split.mutable_split_range()->set_at(metadata::keys::rows_from(w.buckets[60], ""));
  split.mutable_split_range()->set_child(1);
  REQUIRE(w.source.apply(split).outcome() == metadata::APPLIED);
  REQUIRE(w.refresh().has_value());
  CHECK(w.usage.buckets().size() == 60);
  metadata::Command trim;
  trim.mutable_trim_range()->set_limit(1000);
  while (w.source.apply(trim).more()) continue;
  REQUIRE(w.refresh().has_value());
  CHECK(w.usage.buckets().size() == 60);
}

}  // namespace gabion::test
