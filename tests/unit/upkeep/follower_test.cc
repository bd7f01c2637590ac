// Following the journals of a bucket through splits and trimming.
#include "gateway/upkeep/follower.h"

#include <catch2/catch_test_macros.hpp>

#include "tests/unit/routed/merging.h"
#include "tests/unit/routed/routed_world.h"

namespace gabion::metadata::test {
namespace {

using gateway::upkeep::Claims;
using gateway::upkeep::Follower;

class FollowerWorld final : public RoutedWorld, Follower::Sink {
 public:
  FollowerWorld() { upgrade(); }

  void write(const std::string& key) { REQUIRE(commit(put(bucket, key, "v")).outcome() == APPLIED); }
  void trim_journal(GroupId group) {
    world.run_for(std::chrono::hours(1));
    Command trim;
    trim.mutable_trim_journal()->set_before_us(world.clock().wall());
    trim.mutable_trim_journal()->set_limit(1000);
    REQUIRE(groups.at(group).apply(trim).outcome() == APPLIED);
  }
  // What a node that knows only the stored cursor delivers: the keys, and "!" for a loss.
  std::string follow() {
    Claims claims(gateway.metadata(), world.clock(), "test/");
    Follower follower(gateway.metadata(), claims);
    REQUIRE(world.run(claims.catch_up(Context())).has_value());
    const auto known = world.run(follower.read_groups(Context(), bucket)).value();
    const auto told = world.run(follower.cursor(Context(), bucket, 0, known)).value();
    CHECK(world.run(follower.follow(Context(), bucket, told, known, *this)).has_value() != refuses);
    return std::exchange(heard_, {});
  }

  const BucketId bucket = make_bucket("b");
  bool refuses = false;

 private:
  task<Result<bool>> deliver(std::vector<JournalEntry> entries) override {
    if (refuses) co_return Error(Errc::unavailable, "the target is down");
    for (const JournalEntry& entry : entries) heard_ += entry.key() + " ";
    co_return true;
  }
  void expired(GroupId, std::uint64_t, std::uint64_t) override { heard_ += "! "; }
  bool stopping() const override { return false; }

  std::string heard_;
};

}  // namespace

TEST_CASE("a merge neither repeats events nor loses any") {
  for (const char* boundary : {"", "m"}) {
    FollowerWorld w;
    Merging merging(w);
    w.write("a1");
    CHECK(w.follow() == "a1 ");
    w.groups.split(w.bucket, boundary);
    w.write("x1");
    CHECK(w.follow() == "x1 ");
    REQUIRE(merging.age_and_merge() == 1);
    w.write("x2");
    w.write("a2");
    CHECK(w.follow() == "x2 a2 ");
  }
}

TEST_CASE("a new group starts at the cursor of its parent, however far behind other groups are") {
  FollowerWorld w;
  w.groups.split(w.bucket, "m");
  w.write("x1");
  w.write("x2");
  CHECK(w.follow() == "x1 x2 ");
  w.write("x3");
  w.groups.split(w.bucket, "x");
  w.write("x4");
  w.write("a");
  CHECK(w.follow() == "a x3 x4 ");
  CHECK(w.follow().empty());
}

TEST_CASE("entries that were trimmed before their delivery are reported once, and later ones are delivered") {
  FollowerWorld w;
  w.write("a");
  CHECK(w.follow() == "a ");
  w.write("lost");
  w.trim_journal(0);
  w.write("b");
  w.refuses = true;
  CHECK(w.follow() == "! ");
  CHECK(w.follow().empty());
  w.refuses = false;
  CHECK(w.follow() == "b ");
}

TEST_CASE("trimming is no loss for a cursor that is new, idle, or behind entries of another group only") {
  FollowerWorld w;
  w.write("old");
  w.trim_journal(0);
  w.write("a");
  CHECK(w.follow() == "a ");
  w.trim_journal(0);
  CHECK(w.follow().empty());
  w.write("x");
  const GroupId child = w.groups.split(w.bucket, "m");
  CHECK(w.follow() == "x ");
  w.trim_journal(0);
  w.trim_journal(child);
  CHECK(w.follow().empty());
}

TEST_CASE("a split during a read of the journal skips none of the moved entries") {
  FollowerWorld w;
  CHECK(w.follow().empty());
  w.write("x");
  w.write("a");
  w.groups.before_read = [&w](ReadRequest read) -> task<void> {
    if (read.has_journal() && w.groups.all().size() == 1) w.groups.split(w.bucket, "m");
    co_return;
  };
  CHECK(w.follow().empty());
  CHECK(w.follow() == "a x ");
}

}  // namespace gabion::metadata::test
