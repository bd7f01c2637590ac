// Which groups garbage collection asks, which node collects, and the races between collectors. Time is simulated.
#include <catch2/generators/catch_generators.hpp>

#include "common/planted_bugs.h"
#include "maintenance/keys/destroyer.h"
#include "tests/unit/routed/link_world.h"

namespace gabion::metadata::test {
namespace {

using GroupSet = std::set<GroupId>;

// The first letter of a key, from a to d, selects group 0 to 3.
struct FourGroups : LinkWorld {
  explicit FourGroups(Start start = Start::upgraded) : LinkWorld(start) {
    for (const char* boundary : {"b", "c", "d"}) groups.split(bucket, boundary);
    trim_all();
    gateway.metadata().follow(groups.state());
  }
  void add(const std::string& key) { put_bytes(key, content); }
  void add_copy(const std::string& from, const std::string& to) { REQUIRE(commit(copy_of(from, to)).outcome() == APPLIED); }
  bool is_intact(const std::string& key) { return bytes(key) == content; }
  void pass_grace() { world.run_for(std::chrono::minutes(61)); }
  // Deletes the object and collects. Returns the groups that were asked about it.
  GroupSet asked_for(const std::string& key) {
    erase(key);
    GroupSet asked;
    groups.before_read = [&](ReadRequest read) -> task<void> {
      if (read.sharing().contents_size() != 0) asked.insert(read.group());
      co_return;
    };
    collect_all();
    groups.before_read = nullptr;
    return asked;
  }
  bool is_empty() { return shards() == 0 && queued() == 0 && link_rows().empty(); }

  const std::string content = text_of(20'000);
};

}  // namespace

TEST_CASE("collection asks only the groups that a split or a copy has linked") {
  FourGroups w;
  for (const char* key : {"b1", "b2", "c9"}) w.add(key);
  CHECK(w.asked_for("b1") == GroupSet{1});
  w.add_copy("b2", "d2");
  CHECK(w.asked_for("b2") == GroupSet{1, 3});
  CHECK(w.is_intact("d2"));
  CHECK(w.asked_for("d2") == GroupSet{1, 3});
  const GroupId child = w.groups.split(w.bucket, "c5");
  w.trim_all();
  w.collect_all();
  CHECK(w.is_intact("c9"));
  CHECK(w.link_rows().empty());
  CHECK(w.asked_for("c9") == GroupSet{2, child});
  CHECK(w.is_empty());
}

TEST_CASE("collection asks every group about contents from before the upgrade or a recovery") {
  const bool recovers = GENERATE(false, true);
  FourGroups w(recovers ? Start::upgraded : Start::old_data);
  w.add("b1");
  w.add_copy("b1", "d1");
  w.upgrade();
  if (recovers) {
    Command skip;
    skip.mutable_skip_lost_numbers();
    for (const GroupId group : w.groups.all()) w.groups.at(group).apply(skip);
  }
  CHECK(w.asked_for("b1") == GroupSet{0, 1, 2, 3});
  CHECK(w.is_intact("d1"));
  CHECK(w.asked_for("d1") == GroupSet{0, 1, 2, 3});
  w.add("b2");
  CHECK(w.asked_for("b2") == GroupSet{1});
  CHECK(w.is_empty());
}

TEST_CASE("collection finds the copies of contents that a recovered group has forgotten") {
  const bool returns = GENERATE(false, true);
  FourGroups w;
  w.add("a1");
  const ManifestId id = w.get(w.bucket, "a1")->version.manifest();
  for (const char* key : {"b1", "c1"}) w.add_copy("a1", key);
  w.asked_for("a1");
  Command forget, skip;
  forget.mutable_finish_doomed()->add_erased(id);
  skip.mutable_skip_lost_numbers();
  for (const Command& command : {forget, skip}) w.groups.at(0).apply(command);
  const std::string next = returns ? "a2" : "d2";
  w.add_copy("b1", next);
  w.asked_for("b1");
  w.asked_for(next);
  CHECK(w.is_intact("c1"));
  w.asked_for("c1");
  CHECK(w.is_empty());
}

TEST_CASE("collection leaves no traces when a group splits twice within the grace period") {
  FourGroups w;
  for (const char* key : {"c1", "c5", "c9"}) w.add(key);
  for (const char* boundary : {"c7", "c3", "c8"}) {
    w.groups.split(w.bucket, boundary);
    w.trim_all();
    w.world.run_for(std::chrono::minutes(1));
  }
  w.collect_all();
  CHECK(w.link_rows().empty());
  for (const char* key : {"c1", "c5", "c9"}) CHECK(w.is_intact(key));
}

TEST_CASE("collection leaves no traces in the children of a group that has one") {
  FourGroups w;
  w.add("d1");
  for (const char* key : {"a1", "b1"}) w.add_copy("d1", key);
  w.asked_for("d1");
  REQUIRE(w.link_rows().size() == 3);
  for (const char* boundary : {"e", "f"}) w.groups.split(w.bucket, boundary);
  for (const GroupId group : w.groups.all()) w.groups.trim(group, 1);
  CHECK(w.link_rows().size() == 3);
  w.asked_for("a1");
  CHECK(w.is_intact("b1"));

  bool has_split = false;
  w.groups.before_commit = [&](Command command) -> task<void> {
    if (command.has_finish_doomed() && !std::exchange(has_split, true)) w.groups.split(w.bucket, "d5");
    co_return;
  };
  w.asked_for("b1");
  REQUIRE(has_split);
  w.trim_all();
  CHECK(w.is_empty());
}

TEST_CASE("collection keeps copies connected through a child that is trimmed late") {
  FourGroups w;
  w.add("a1");
  w.add_copy("a1", "d1");
  w.groups.split(w.bucket, "e");
  w.add("e1");
  for (const char* key : {"b1", "c1"}) w.add_copy("e1", key);
  w.asked_for("e1");
  w.trim_all();
  w.asked_for("b1");
  CHECK(w.is_intact("c1"));
  for (const char* key : {"a1", "c1", "d1"}) w.asked_for(key);
  CHECK(w.is_empty());
}

TEST_CASE("collection erases contents whose deletion was delayed until they were left to its group") {
  FourGroups w;
  w.add("a1");
  w.add_copy("a1", "b1");
  Command delayed = remove(w.bucket, "b1");
  delayed.set_time_us(w.world.clock().wall());
  w.world.run_for(std::chrono::seconds(1));
  w.erase("a1");
  w.pass_grace();
  Collector other(w.store, {.led_groups = [] { return std::vector<GroupId>{1}; }});
  bool has_stalled = false;
  w.groups.before_commit = [&](Command command) -> task<void> {
    if (!command.has_finish_doomed() || std::exchange(has_stalled, true)) co_return;
    w.groups.at(1).apply(delayed);
    CHECK((co_await other.run_once(Context())).has_value());
  };
  w.collect_all();
  CHECK(w.is_empty());
}

TEST_CASE("collection follows links through a merge and a later split") {
  FourGroups w;
  for (int i = 0; i < 50; ++i) w.commit(put(w.bucket, "c0", "the source's index is ahead of the target's"));
  for (const char* key : {"c1", "d1"}) w.add(key);
  w.add_copy("d1", "c2");
  REQUIRE(w.merge(2, 1));
  const GroupId child = w.groups.split(w.bucket, "c");
  w.trim_all();
  w.collect_all();
  CHECK(w.is_intact("c1"));
  CHECK(w.asked_for("d1").contains(child));
  CHECK(w.is_intact("c2"));
  CHECK(w.asked_for("c1") == GroupSet{1, child});
  w.asked_for("c2");
  CHECK(w.is_empty());
}

TEST_CASE("a destruction waits until the other side of a split has queued its blocks") {
  FourGroups w;
  w.add("c9");
  w.groups.split(w.bucket, "c5");
  Destroyer destroyer(w.gateway.metadata(), w.keys, w.world.clock(), w.world.rng(), {});
  Destruction what;
  what.set_tenant(w.world.run(w.gateway.metadata().bucket(Context(), "b"))->owner());
  what.set_bucket("b");
  what.set_object("c9");
  const auto id = w.world.run(destroyer.order(Context(), what)).value();
  CHECK_FALSE(w.world.run(destroyer.run_once(Context())).value());
  CHECK(w.keys.known()->destructions.at(id)->removed_us() == 0);
  w.trim_all();
  CHECK(w.world.run(destroyer.run_once(Context())).value());
  CHECK(w.keys.known()->destructions.at(id)->shared_bytes() == 0);
}

TEST_CASE("collection postpones only what an unreachable group may hold") {
  FourGroups w;
  w.add("a1");
  const std::size_t each = w.shards();
  for (const char* key : {"a2", "c1", "d1"}) w.add(key);
  w.add_copy("a1", "b1");
  w.add_copy("c1", "d2");
  for (const char* key : {"a1", "a2", "b1", "c1", "d1", "d2"}) w.erase(key);
  w.groups.unreachable = {1};
  w.world.run_for(std::chrono::hours(8 * 24));
  const auto run = w.world.run(w.collector.run_once(Context()));
  REQUIRE_FALSE(run.has_value());
  CHECK(run.error().message.starts_with("metadata group 1: "));
  CHECK(w.shards() == each);
  CHECK(w.world.run(w.gateway.metadata().journal(Context(), 3, w.bucket, 0, 10))->entries.empty());
  w.groups.unreachable.clear();
  w.collect();
  CHECK(w.is_empty());
}

TEST_CASE("collection is divided among the leaders, unless a drive is full") {
  const bool is_full = GENERATE(false, true);
  FourGroups w;
  Collector first(w.store, {.is_full = [&] { return is_full; }, .led_groups = [] { return std::vector<GroupId>{0}; }});
  Collector second(w.store, {.collects_here = [] { return false; }, .led_groups = [] { return std::vector<GroupId>{1, 2}; }});
  for (const char* key : {"a1", "b1", "c1", "d1"}) {
    w.add(key);
    w.erase(key);
  }
  w.pass_grace();
  CHECK(w.world.run(second.run_once(Context())).value() == 2);
  CHECK(w.world.run(first.run_once(Context())).value() == (is_full ? 2 : 1));
}

TEST_CASE("collection waits for the readers of other nodes only if there are other nodes") {
  const bool is_joined = GENERATE(false, true);
  FourGroups w;
  const auto add_node = [](ClusterState& state) { state.add_nodes()->set_id(state.nodes_size()); };
  w.change_state(add_node);
  w.add("a1");
  w.erase("a1");
  w.pass_grace();
  w.groups.before_commit = [&](Command command) -> task<void> {
    if (is_joined && command.has_confirm_doomed()) w.change_state(add_node);
    co_return;
  };
  const auto silent = [](Context) -> task<Result<std::vector<ManifestId>>> { co_return Error(Errc::unavailable, "no report"); };
  Collector node(w.store, {.pinned_elsewhere = silent});
  CHECK(w.world.run(node.run_once(Context())).has_value() == !is_joined);
  CHECK((w.shards() == 0) == !is_joined);
}

TEST_CASE("collection waits half an hour only for linked contents") {
  FourGroups w;
  for (const char* key : {"a1", "a2"}) w.add(key);
  w.add_copy("a2", "b2");
  for (const char* key : {"a1", "a2", "b2"}) w.erase(key);
  Collector hasty(w.store, {.grace = Duration(0)});
  w.world.run_for(std::chrono::minutes(29));
  CHECK(w.world.run(hasty.run_once(Context())).value() == 1);
  w.world.run_for(std::chrono::minutes(2));
  CHECK(w.world.run(hasty.run_once(Context())).value() == 1);
  CHECK(w.is_empty());
}

TEST_CASE("collection knows the destination of a copy that was routed by an old table") {
  FourGroups w;
  w.add("a1");
  w.groups.split(w.bucket, "d5");
  w.add_copy("a1", "d9");
  w.asked_for("a1");
  CHECK(w.is_intact("d9"));
}

TEST_CASE("collection keeps two copies connected when their source is deleted") {
  const Bug bug = GENERATE(Bug::none, Bug::collect_without_traces);
  const PlantedBug mistake(bug);
  FourGroups w;
  w.add("a1");
  w.add_copy("a1", "b1");
  w.add_copy("a1", "c1");
  w.asked_for("a1");
  CHECK(w.queued() == 0);
  w.asked_for("b1");
  CHECK(w.is_intact("c1") == (bug == Bug::none));
  w.asked_for("c1");
  CHECK(w.is_empty());
}

TEST_CASE("collection by two nodes does not leave shared blocks to each other") {
  const Bug bug = GENERATE(Bug::none, Bug::collect_out_of_order);
  const PlantedBug mistake(bug);
  FourGroups w;
  w.add("a1");
  w.add_copy("a1", "b1");
  for (const char* key : {"a1", "b1"}) w.erase(key);
  w.pass_grace();
  w.groups.before_commit = [&](Command command) -> task<void> {
    if (command.has_finish_doomed()) co_await w.world.clock().sleep(std::chrono::seconds(1));
  };
  Collector first(w.store, {.led_groups = [] { return std::vector<GroupId>{0}; }});
  Collector second(w.store, {.led_groups = [] { return std::vector<GroupId>{1}; }});
  std::vector<task<Result<std::uint64_t>>> both;
  for (Collector* const node : {&first, &second}) both.push_back(node->run_once(Context()));
  w.world.run(gather(std::move(both)));
  w.collect();
  CHECK(w.queued() == 0);
  CHECK((w.shards() == 0) == (bug == Bug::none));
}

TEST_CASE("collection that stood still does not erase what has returned to its group") {
  const Bug bug = GENERATE(Bug::none, Bug::collect_without_recheck);
  const PlantedBug mistake(bug);
  FourGroups w;
  w.add("a1");
  w.add_copy("a1", "b1");
  w.erase("a1");
  w.pass_grace();
  const Command back = w.copy_of("b1", "a2");
  Collector successor(w.store, {});
  bool has_stalled = false;
  w.groups.before_read = [&](ReadRequest read) -> task<void> {
    if (read.group() != 1 || read.sharing().contents().empty() || std::exchange(has_stalled, true)) co_return;
    CHECK((co_await w.gateway.metadata().commit(Context(), back))->outcome() == APPLIED);
    CHECK((co_await w.gateway.metadata().commit(Context(), remove(w.bucket, "b1")))->outcome() == APPLIED);
    co_await w.world.clock().sleep(std::chrono::minutes(61));
    CHECK((co_await successor.run_once(Context())).has_value());
  };
  w.collect();
  CHECK(w.is_intact("a2") == (bug == Bug::none));
}

}  // namespace gabion::metadata::test
