// Replicas move between machines and ranges split by themselves, while machines, drives and the network fail.
// GABION_SIM_SEED repeats a life, GABION_SIM_SEEDS sets how many are lived.
// Invariants (docs/develop/simulation.md): D1; L2 and L1 once the troubles end.
#include <catch2/catch_test_macros.hpp>

#include "common/planted_bugs.h"
#include "tests/sim/metadata/quiet.h"
#include "tests/sim/raft/lives.h"
#include "tests/sim/raft/split_cluster.h"
#include "tests/unit/metadata/commands.h"

namespace gabion::metadata::test {
namespace {

using namespace std::chrono_literals;

struct MoveTotal {
  std::size_t acknowledged = 0, splits = 0, drops = 0, returns = 0, crashes = 0, lives = 0, merges = 0;
  LivenessEvents liveness;
};

// Each trouble is armed with a chance of `in_four`/4. Returns the first broken promise.
std::string live_placed(std::uint64_t seed, std::uint64_t in_four, MoveTotal& total, bool merges = false) {
  be_quiet();
  SeededRng choices(seed * 37 + 11);
  const auto armed = [&choices, in_four] { return choices.below(4) < in_four; };
  SplitTroubles troubles{armed(), armed(), armed(), armed(), armed(), armed(), armed(), armed(), armed(), false, true};
  troubles.merges = merges;
  auto cluster = std::make_unique<SplitCluster>(seed, troubles);
  const bool closed = cluster->live({}, merges ? 6s : 20s);
  std::string failure = !cluster->failure().empty() ? cluster->failure() : closed ? "" : "it does not stop";
  total.acknowledged += cluster->acknowledged();
  total.splits += cluster->splits();
  total.drops += cluster->drops();
  total.returns += cluster->returns();
  total.crashes += cluster->crashes();
  total.merges += cluster->merges();
  total.liveness.add(cluster->liveness_events());
  ++total.lives;
  // NOLINTNEXTLINE(bugprone-unused-return-value): something in it still waits, so it must stay
  if (!closed) static_cast<void>(cluster.release());
  return failure;
}

MoveTotal live_all_placed(std::uint64_t usual, std::uint64_t in_four, bool merges = false) {
  MoveTotal total;
  for (const std::uint64_t seed : raft::test::seeds(usual)) {
    const std::string failure = live_placed(seed, in_four, total, merges);
    INFO("GABION_SIM_SEED=" << seed << ": " << failure);
    REQUIRE(failure.empty());
  }
  WARN(fmt::format("{} lives: {} commands acknowledged, {} splits, {} replicas dropped, {} of them came back, {} crashes",
                   total.lives, total.acknowledged, total.splits, total.drops, total.returns, total.crashes));
  return total;
}

// Four machines, of which the first three have groups 0 and 1. Each test changes the members of group 1 by hand.
class FourMachines {
 public:
  FourMachines() : world_(3), network_(world_), choices_(3) {
    be_quiet();
    SplitMachine::Options options;
    for (std::uint32_t n = 1; n <= 3; ++n) options.founders.push_back({NodeId{n}, raft::MemberRole::voter});
    options.exists = [](GroupId) { return true; };
    options.placement_of = [this](GroupId) { return placement_; };
    for (std::uint32_t n = 1; n <= 4; ++n) {
      if (n == 4) options.founders.clear();
      machines_.push_back(std::make_unique<SplitMachine>(NodeId{n}, world_, network_, choices_, options));
      start(n);
    }
    Command split;
    std::string at;
    append_be64(at, 7);
    split.mutable_split_range()->set_at(at);
    split.mutable_split_range()->set_child(1);
    REQUIRE(world_.run(leader(kRootGroup).commit(soon(), split)).has_value());
    for (const GroupId group : {0u, 1u}) {
      Command trim;
      trim.mutable_trim_range()->set_limit(100);
      while (world_.run(leader(group).commit(soon(), trim)).value().more()) continue;
    }
  }
  ~FourMachines() {
    for (std::uint32_t n = 1; n <= 4; ++n) {
      if (machine(n).life()) stop(n);
    }
    world_.run_for(1ms);
  }

  SplitMachine& machine(std::uint32_t n) { return *machines_[n - 1]; }
  LocalMetadata& metadata(std::uint32_t n) { return *machine(n).life()->metadata; }
  void start(std::uint32_t n) { REQUIRE(world_.run(run_on(machine(n).processor().executor(), machine(n).start())).has_value()); }
  void stop(std::uint32_t n) { world_.run(run_on(machine(n).processor().executor(), machine(n).stop())); }
  void wait(Duration time) { world_.run_for(time); }
  Result<void> forget(std::uint32_t n) { return world_.run(metadata(n).forget_erased()); }

  LocalGroup* find_leader(GroupId group) {
    for (std::uint32_t n = 1; n <= 4; ++n) {
      LocalGroup* const here = machine(n).life() ? metadata(n).find(group) : nullptr;
      if (here != nullptr && here->raft().status().leads) return here;
    }
    return nullptr;
  }
  LocalGroup& leader(GroupId group) {
    wait(2s);
    REQUIRE(find_leader(group) != nullptr);
    return *find_leader(group);
  }

  void want(std::initializer_list<std::uint32_t> members) {
    placement_.Clear();
    for (const std::uint32_t node : members) placement_.add_members(node);
  }
  void replace(std::uint32_t from, std::uint32_t to) {
    REQUIRE(world_.run(leader(1).raft().transfer(soon(), NodeId{3})).has_value());
    REQUIRE(world_.run(leader(1).raft().add(soon(), NodeId{to})).has_value());
    REQUIRE(world_.run(leader(1).raft().promote(soon(), NodeId{to})).has_value());
    REQUIRE(world_.run(leader(1).raft().remove(soon(), NodeId{from})).has_value());
  }
  void settle() {
    const raft::GroupStatus status = leader(1).raft().status();
    placement_.set_settled_index(status.members_index);
    placement_.set_settled_term(status.term);
    tell(placement_);
  }
  void tell(RangeInfo placement) {
    placement_ = std::move(placement);
    for (std::uint32_t n = 1; n <= 4; ++n) {
      if (machine(n).life()) metadata(n).follow_placement();
    }
    wait(2s);
  }
  const RangeInfo& placement() const { return placement_; }

 private:
  Context soon() {
    Context ctx;
    ctx.deadline = world_.clock().now() + 20s;
    return ctx;
  }

  sim::SimWorld world_;
  sim::SimNetwork network_;
  SeededRng choices_;
  RangeInfo placement_;
  std::vector<std::unique_ptr<SplitMachine>> machines_;
};

// Machine 2 misses the move from 1 to 4, and then meets only machine 1, which is wanted again.
bool outdated_member_is_elected() {
  FourMachines four;
  four.stop(2);
  four.want({2, 3, 4});
  four.replace(1, 4);
  four.settle();
  REQUIRE(four.metadata(1).find(1) == nullptr);
  for (const std::uint32_t n : {1u, 3u, 4u}) four.stop(n);
  four.want({1, 2, 3});
  four.start(1);
  four.start(2);
  four.wait(10s);
  REQUIRE(four.metadata(1).find(1) != nullptr);
  return four.find_leader(1) != nullptr;
}

}  // namespace

TEST_CASE("a node that dropped its replica does not help to elect a member that missed the move") {
  CHECK(!outdated_member_is_elected());
  const PlantedBug bug(Bug::vote_after_drop);
  CHECK(outdated_member_is_elected());
}

TEST_CASE("a replica returns to a node that dropped it, and an old order to drop it is refused then") {
  FourMachines four;
  four.want({2, 3, 4});
  four.replace(1, 4);
  four.settle();
  const RangeInfo old_order = four.placement();
  four.want({1, 2, 3});
  four.replace(4, 1);
  four.settle();
  CHECK(four.metadata(4).find(1) == nullptr);
  four.tell(old_order);
  REQUIRE(four.metadata(1).find(1) != nullptr);
  CHECK(four.machine(1).dump(1) == four.machine(3).dump(1));
  for (std::size_t drive = 0; drive < 2; ++drive) CHECK(four.machine(1).image(1, drive).mark.value().index >= raft::kBaseIndex);
  CHECK(four.forget(4).has_value());  // it has no group left, and its log can still be cut
}

TEST_CASE("a node is not clean of destroyed keys until it has dropped a replica that moved away") {
  FourMachines four;
  CHECK(four.forget(1).has_value());
  four.want({2, 3, 4});
  four.replace(1, 4);
  CHECK(four.metadata(4).replicas_joined() == 1);
  CHECK(!four.forget(1).has_value());
  four.settle();
  CHECK(four.forget(1).has_value());
  for (std::size_t drive = 0; drive < 2; ++drive) CHECK(!four.machine(1).image(1, drive).mark.has_value());
}

TEST_CASE("ranges split by themselves and their replicas move, and nothing is lost or done twice") {
  const MoveTotal total = live_all_placed(2, 0);
  CHECK(total.splits > total.lives);
  CHECK(total.drops >= 3 * total.lives);
}

TEST_CASE("ranges split and replicas move in some troubles, and nothing is lost or done twice") {
  const MoveTotal total = live_all_placed(8, 2);
  if (total.lives < 8) return;
  CHECK(total.drops > total.lives);
  CHECK(total.returns > 0);
  CHECK(total.liveness.member_changes > 0);
}

TEST_CASE("ranges split and replicas move in all troubles at once, and nothing is lost or done twice") { live_all_placed(4, 4); }

TEST_CASE("ranges merge in some troubles, nothing is lost, and no machine keeps a merged group") {
  const MoveTotal total = live_all_placed(8, 2, true);
  CHECK(total.merges >= total.lives);
  if (total.lives >= 8) CHECK(total.liveness.merges > 0);
}

TEST_CASE("the lives notice a replica that is dropped before its removal is committed") {
  const PlantedBug bug(Bug::drop_while_member);
  MoveTotal total;
  std::string failure;
  for (std::uint64_t seed = 1; seed <= 5 && failure.empty(); ++seed) failure = live_placed(seed, 0, total);
  CHECK(failure.find("in which it votes") != std::string::npos);
}

}  // namespace gabion::metadata::test
