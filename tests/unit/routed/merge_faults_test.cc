// Merges under faults: the merger dies at every message, its messages arrive late, and several mergers run beside clients and the
// garbage collector. GABION_SIM_SEEDS sets the number of random runs.
#include <catch2/generators/catch_generators.hpp>
#include <cstdlib>
#include <map>
#include <string>
#include <vector>

#include "metadata/lineage.h"
#include "tests/unit/metadata/random_commands.h"
#include "tests/unit/routed/copy_world.h"
#include "tests/unit/routed/merging.h"

namespace gabion::metadata::test {
namespace {

// The connection of a node that dies after so many requests and responses. It keeps the commands, to deliver them again.
class DyingLink final : public rpc::Handler {
 public:
  DyingLink(MemoryGroups& groups, int messages) : groups_(groups), left_(messages) {}

  task<Result<rpc::Reply>> handle(Context ctx, rpc::Peer peer, rpc::Method method, std::string header, Bytes payload) override {
    Command command;
    if (method == rpc::Method::metadata_commit && command.ParseFromString(header)) sent_.push_back(command);
    if (is_full && command.merge_range().has_rows()) co_return Error(Errc::exhausted, "the drives are full");
    if (--left_ < 0) co_return Error(Errc::internal, "the node has died");
    auto reply = co_await groups_.handle(ctx, peer, method, std::move(header), std::move(payload));
    if (--left_ < 0) co_return Error(Errc::internal, "the node has died");
    co_return reply;
  }
  bool has_died() const { return left_ < 0; }
  void deliver_again() {
    for (const Command& command : sent_) groups_.at(command.group()).apply(command);
  }

  bool is_full = false;  // the target cannot store the rows

 private:
  MemoryGroups& groups_;
  int left_;
  std::vector<Command> sent_;
};

void run_merger(RoutedWorld& w, const Merging& merging, rpc::Handler& link, int steps) {
  GroupsGateway node(w.world, link);
  cluster::Merger merger(node.metadata(), w.world.clock());
  while (steps-- > 0 && w.world.run(merger.advance(w.groups.state(), merging.facts()))) continue;
}

int serving_groups(MemoryGroups& groups, BucketId bucket, const std::string& key) {
  const auto serves = [&](GroupId id) { return !groups.at(id).range().frozen && groups.at(id).range().owns(bucket, key); };
  return static_cast<int>(std::ranges::count_if(groups.all(), serves));
}

TEST_CASE("a merge survives the death of its merger at every message, and that merger's late commands") {
  const bool is_full = GENERATE(false, true), writes = GENERATE(false, true);
  const int late_at = GENERATE(0, 1, 2);
  int messages = 0;
  for (bool has_died = true; has_died; ++messages) {
    CAPTURE(is_full, writes, late_at, messages);
    RoutedWorld w;
    Merging merging(w);
    const BucketId bucket = w.make_bucket("b");
    w.groups.split(bucket, "m");
    std::string expected = "old";
    w.commit(put(bucket, "x", expected));
    merging.age();
    DyingLink link(w.groups, messages);
    link.is_full = is_full;
    run_merger(w, merging, link, 2);
    has_died = link.has_died();
    REQUIRE(serving_groups(w.groups, bucket, "x") <= 1);
    for (int phase = 0; phase < 3; ++phase) {
      for (const GroupId group : {1, 0}) {
        const std::string next = expected + "+";
        if (writes && w.groups.at(group).apply(put(bucket, "x", next)).outcome() == APPLIED) expected = next;
      }
      if (phase >= late_at) link.deliver_again();
      if (phase == 1) merging.age();
      run_merger(w, merging, w.groups, phase == 0 && w.groups.state().state.has_merge() ? 1 : 3);
      REQUIRE(serving_groups(w.groups, bucket, "x") == 1);
      REQUIRE(w.text(bucket, "x") == expected);
    }
    REQUIRE(w.groups.state().state.ranges_size() == 1);
    check_references(w.groups.at(kRootGroup).store());
  }
  CHECK(messages > 12);
}

TEST_CASE("a cluster state that is recovered from before or during merges catches up with them") {
  const int known_steps = GENERATE(0, 1);
  for (int messages = 0; messages < 40; ++messages) {
    CAPTURE(known_steps, messages);
    RoutedWorld w;
    Merging merging(w);
    const BucketId bucket = w.make_bucket("b");
    for (const char* key : {"y", "x", "m"}) {
      w.groups.split(bucket, key);
      w.commit(put(bucket, key, key));
    }
    merging.age();
    w.commit(put(bucket, "n", "keeps its range out of group 0"));
    run_merger(w, merging, w.groups, 1 + known_steps);
    Command recover;
    ClusterState& old = *recover.mutable_set_cluster_state()->mutable_state();
    old = w.groups.state().state;
    old.set_recovered_us(1);
    old.add_jobs()->set_kind(JOB_REBALANCE);
    DyingLink link(w.groups, messages);
    run_merger(w, merging, link, 6);
    for (const GroupId group : w.groups.all()) {
      if (heir_group(group, w.groups.state().state) != group) w.groups.drop(group);
    }
    if (messages == 39) REQUIRE(w.groups.all().size() == 2);
    recover.mutable_set_cluster_state()->set_expected_version(w.groups.state().version);
    REQUIRE(w.groups.at(kRootGroup).apply(recover).outcome() == APPLIED);
    merging.merge();
    for (const char* key : {"m", "x", "y"}) {
      REQUIRE(serving_groups(w.groups, bucket, key) == 1);
      REQUIRE(w.text(bucket, key) == key);
    }
  }
}

// Each month ranges split, and objects are copied and deleted. Then they merge while everything else runs.
class MergeMonths : public CopyWorld {
 public:
  using CopyWorld::CopyWorld;

  void live_month() {
    for (int i = 0; i < 12; ++i) change();
    merging_.age();
    if (below(3) != 0) collect_all();
    groups.slowest = std::chrono::milliseconds(20);
    groups.lose_one_in = 8;
    std::vector<task<Result<void>>> tasks;
    tasks.push_back(merge_for_a_while());
    tasks.push_back(merge_for_a_while());
    tasks.push_back(use());
    tasks.push_back(collect_for_a_while());
    for (const auto& done : world.run(gather(std::move(tasks)))) {
      if (!done) FAIL(done.error().message);
    }
    groups.slowest = {};
    groups.lose_one_in = 0;
    merging_.merge();
    collect_all();
    for (const auto& [key, content] : stored_) REQUIRE((bytes(key) == content));
    for (const GroupId group : groups.all()) check_references(groups.at(group).store());
  }
  void check_nothing_is_left() {
    for (const auto& [key, content] : stored_) erase(key);
    merging_.age();
    collect_all();
    CHECK(shards() == 0);
    CHECK(merging_.merge() == 1);
  }

 private:
  std::uint64_t below(std::uint64_t n) { return world.rng().below(n); }
  std::string any_key() { return std::string(1, static_cast<char>('a' + below(12))); }
  task<void> pause() { return world.clock().sleep(std::chrono::milliseconds(below(200))); }

  void change() {
    const std::string key = any_key(), other = any_key();
    const std::uint64_t kind = below(5);
    if (kind == 0) {
      const auto child = groups.decide(cluster::boundary_at(bucket, key));
      if (!child) return;
      groups.carry_out(*child);
      groups.finish(*child);
    } else if (kind == 1) {
      erase(key);
      stored_.erase(key);
    } else if (kind != 2 && other != key && stored_.contains(other)) {
      REQUIRE(commit(copy_of(other, key)).outcome() == APPLIED);
      stored_[key] = stored_[other];
    } else {
      put_bytes(key, stored_[key] = text_of(20'000));
    }
  }

  task<Result<void>> merge_for_a_while() {
    GroupsGateway node(world, groups);
    cluster::Merger merger(node.metadata(), world.clock());
    for (int i = 0; i < 12 || groups.state().state.has_merge(); ++i) {
      auto outdated = groups.state();
      co_await pause();
      (void)co_await merger.advance(std::move(outdated), merging_.facts());
    }
    co_return Result<void>();
  }
  task<Result<void>> collect_for_a_while() {
    for (int i = 0; i < 3; ++i) {
      co_await pause();
      (void)co_await collector.run_once(Context());
    }
    co_return Result<void>();
  }
  // No read fails, and each sees every object once.
  task<Result<void>> use() {
    for (int i = 0; i < 15; ++i) {
      CountRequest request{{bucket}};
      CO_TRY(const auto counted, co_await gateway.metadata().counts(Context(), std::move(request)));
      CHECK(counted.counts.at(0).objects == stored_.size());
      CO_TRY(const auto listed, co_await gateway.metadata().list_objects(Context(), list_of(bucket)));
      CHECK(listed.objects.size() == stored_.size());
      if (below(6) != 0) continue;
      const std::string key = any_key();
      auto removed = co_await gateway.metadata().commit(Context(), remove(bucket, key));
      // The answer of a group that has ended since was lost.
      if (!removed && removed.error().code == Errc::unknown_outcome) {
        removed = co_await gateway.metadata().commit(Context(), remove(bucket, key));
      }
      CO_CHECK(removed);
      stored_.erase(key);
    }
    co_return Result<void>();
  }

  Merging merging_{*this};
  std::map<std::string, std::string> stored_;
};

TEST_CASE("ranges that split and merge month after month lose no block and leave none behind") {
  const char* const wanted = std::getenv("GABION_SIM_SEEDS");
  const int seeds = wanted == nullptr ? 6 : std::stoi(wanted);
  int merges = 0;
  for (int seed = 1; seed <= seeds; ++seed) {
    CAPTURE(seed);
    MergeMonths w(seed);
    for (int month = 0; month < 6; ++month) w.live_month();
    merges += merged_groups(w.groups.state().state);
    CHECK(w.shards() != 0);
    w.check_nothing_is_left();
  }
  CHECK(merges > 3 * seeds);
}

}  // namespace
}  // namespace gabion::metadata::test
