// Whatever a cluster has been through, each code in use is placed as well as on a ring that was built for it alone.
#include <algorithm>
#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators_range.hpp>
#include <cstdlib>
#include <numeric>

#include "common/rng.h"
#include "gateway/data/placement.h"
#include "metadata/cluster/classes.h"
#include "metadata/cluster/fence.h"
#include "metadata/cluster/narrowing.h"
#include "metadata/cluster/survival.h"
#include "metadata/cluster/weights.h"
#include "ring/goals.h"
#include "ring/room.h"
#include "tests/support/fakes/fake_shard_store.h"
#include "tests/unit/cluster/states.h"

namespace gabion::metadata::cluster::test {
namespace {

using Codes = std::set<std::pair<unsigned, unsigned>>;  // k and k+m

class History {
 public:
  explicit History(std::uint64_t seed) : rng_(seed), zones_(seed % 3 == 0 ? 3 : 1), is_unequal_(seed % 4 != 0) {
    state.set_automatic_class(true);
    state = found(state, node(), drives(), {})->state;
    for (int i = 0; i < 2; ++i) state = add_node(state, node(), drives(), {})->state;
    settle();
  }

  void step() {
    Result<Change> change = next();
    while (!change) change = next();
    state = std::move(change->state);
    settle();
  }

  Facts census() const {
    Facts facts;
    facts.stored_codes.emplace();
    for (const auto& [data, width] : codes) facts.stored_codes->push_back({data, width - data});
    return facts;
  }

  ClusterState state;
  Codes codes;  // objects are written in every class all the time

 private:
  Result<Change> next() {
    const NodeId some_node{static_cast<std::uint32_t>(1 + rng_.below(state.last_node()))};
    const DriveId drive = drive_id(1 + rng_.below(last_drive_));
    const erasure::Profile code{static_cast<unsigned>(1 + rng_.below(6)), static_cast<unsigned>(1 + rng_.below(3))};
    switch (rng_.below(13)) {
      case 0: return add_drives(state, some_node, drives(), {});
      case 1: return drain_node(state, some_node, {});
      case 2: return undrain_node(state, some_node, {});
      case 3: return mark_node_out(state, some_node, {});
      case 4: return drain_drive(state, drive, {});
      case 5: return mark_drive_out(state, drive, {});
      case 6: return replace_drive(state, drive, drives().front(), {});
      case 7: return set_class(state, "STANDARD_IA", code, {});
      case 8: return set_class(state, "ONEZONE_IA", {6, 3}, {});
      case 9: return set_weight(state, drive, (50 + rng_.below(800)) * GiB, {});
      case 10: return rebalance(state, census());
      default: return add_node(state, node(), drives(), {});
    }
  }

  void settle() {
    do {
      finish_jobs(state);
      REQUIRE(drop_fenced(state, state.ring_epoch()).has_value());
    } while (carry_on_narrowing(state, {}).value());
    std::erase_if(codes, [width = ring_of(state).width()](const auto& code) { return code.second > width; });  // re-encoded
    codes.emplace(state.data_shards(), state.data_shards() + state.parity_shards());
    for (const auto& [name, profile] : classes_of(state)) codes.emplace(profile.data, profile.total());
  }

  NodeInfo node() {
    NodeInfo info = node_info();
    info.add_domain("zone" + std::to_string(state.last_node() % zones_));
    return info;
  }

  std::vector<DriveInfo> drives() {
    std::vector<DriveInfo> out(is_unequal_ ? 1 + rng_.below(4) : 3);
    for (DriveInfo& drive : out) drive = drive_info(++last_drive_, 100 << (is_unequal_ ? rng_.below(4) : 0));
    return out;
  }

  SeededRng rng_;
  const unsigned zones_;
  const bool is_unequal_;
  std::uint64_t last_drive_ = 0;
};

ring::Tolerance tolerance_on(const ring::Ring& ring, ring::Spread spread) {
  return ring::FailureModel(ring).of_all_partitions(spread);
}

Codes weaker_than_fresh(const History& history) {
  const ring::Ring ring = ring_of(history.state);
  Codes out = history.codes;
  std::erase_if(out, [&](const auto& code) {
    const ring::Spread spread{code.first, code.second};
    const ring::Height rule = rule_of(history.state);
    const ring::Ring fresh = ring::build({}, ring.drives(), spread.width, ring.partition_bits(), {rule, {{spread}}}).value();
    return !tolerance_on(fresh, spread).improves_on(tolerance_on(ring, spread), rule);
  });
  return out;
}

// Writes blocks with the writer's own choice of drives, until one has less protection than the ring gives. A shard takes one
// byte.
std::uint64_t bytes_that_fit(const ring::Ring& ring, ring::Spread spread, std::vector<std::uint64_t> free) {
  using gateway::data::DriveState;
  const auto view = std::make_shared<gateway::data::Placement::View>(*gateway::data::Placement(ring).view());
  gabion::test::FakeShardStore store;
  for (auto& drive : view->drives) drive.store = &store;
  const ring::Tolerance promised = tolerance_on(ring, spread);
  gateway::data::BlockRef block;
  block.profile = {spread.needed, spread.shards - spread.needed};
  block.length = MiB;
  SeededRng rng(1);
  for (std::uint64_t blocks = 0;; ++blocks) {
    for (std::size_t i = 0; i < free.size(); ++i) view->drives[i].state = free[i] != 0 ? DriveState::up : DriveState::failed;
    block.id = BlockId::random(rng);
    store_le(block.id.bytes.data(), __builtin_bswap64(blocks * 0x9E3779B97F4A7C15ULL));  // as even as millions of blocks are
    gateway::data::Targets targets(view, block);
    std::set<std::size_t> drives;
    std::vector<ring::DriveIndex> holders;
    for (const bool at_home : {true, false}) {
      for (unsigned shard = 0; shard < spread.shards; ++shard) {
        if (view->up(view->home(block, shard).value()) != at_home) continue;
        const auto drive = targets.assign(shard);
        if (!drive || !drives.insert(*drive).second) return blocks * spread.needed;
        --free[*drive];
        holders.push_back(static_cast<ring::DriveIndex>(*drive));
      }
    }
    if (!view->domains.survived(holders, spread.needed).covers(promised)) return blocks * spread.needed;
  }
}

void check_room(const History& history, Rng& rng) {
  const ring::Ring ring = ring_of(history.state);
  std::vector<std::uint64_t> free;
  // Other programs have taken most of one drive in five.
  for (const ring::Drive& drive : ring.drives())
    free.push_back(static_cast<std::uint64_t>(drive.weight) * (rng.below(5) == 0 ? 2 : 8));
  const auto [data, width] = *std::next(history.codes.begin(), static_cast<std::ptrdiff_t>(rng.below(history.codes.size())));
  const std::uint64_t promised = ring::room(ring, {data, width}, free).bytes, fits = bytes_that_fit(ring, {data, width}, free);
  CAPTURE(data, width, free, fits);
  CHECK(promised <= fits + fits / 10);
  CHECK(promised >= fits - fits / 10);
}

int history_seeds() {
  const char* const wanted = std::getenv("GABION_RING_SEEDS");
  return wanted != nullptr ? std::stoi(wanted) : 4;
}

}  // namespace

TEST_CASE("after any history, each code survives as much as on a fresh ring, and the promised room fits") {
  const int seed = GENERATE(Catch::Generators::range(0, history_seeds()));
  History history(seed);
  SeededRng rng(seed);
  for (int step = 0; step < 8; ++step) {
    CAPTURE(seed, step);
    history.step();
    CHECK(weaker_than_fresh(history) == Codes());
    check_room(history, rng);
  }
}

TEST_CASE("a stored ring with a single table fails that, and a rebalance mends it") {
  History history(4);
  ring::Ring single;
  for (int step = 0; step < 40 && weaker_than_fresh(history).empty(); ++step) {
    history.step();
    const ring::Ring ring = ring_of(history.state);
    single = ring::build(single, ring.drives(), ring.width(), ring.partition_bits()).value();
    history.state.set_ring(single.encode());
    history.state.set_ring_epoch(single.epoch());
  }
  const Codes weak = weaker_than_fresh(history);
  REQUIRE_FALSE(weak.empty());
  const ring::Ring old = ring_of(history.state);
  CHECK(old.widths().size() == 1);
  for (const auto& [data, width] : weak) {
    CHECK(ring::achievable(old, {data, width}, ring::kNodeHeight) != tolerance_on(old, {data, width}));
  }

  history.state = rebalance(history.state, history.census())->state;
  CHECK(weaker_than_fresh(history) == Codes());
  REQUIRE(history.state.previous_rings_size() == 1);
  CHECK_FALSE(drop_fenced(history.state, history.state.ring_epoch()).value());  // only the job may drop it
}

TEST_CASE("a table stays until a rebalance knows that no data needs it, and dropping it counts as a move") {
  History history(4);
  Facts none;
  none.stored_codes.emplace();
  const ring::Widths grown = ring_of(history.state).widths();
  REQUIRE(grown.size() > 1);
  CHECK(ring_of(rebalance(history.state, {})->state).widths() == grown);
  CHECK(ring_of(drain_drive(history.state, drive_id(1), none)->state).widths() == grown);
  const ClusterState after = rebalance(history.state, none)->state;
  CHECK(ring_of(after).widths() == ring::Widths{6});
  CHECK(after.previous_rings_size() == 1);
}

TEST_CASE("a weight follows growth by itself and shrinking at a rebalance, unless it was set") {
  ClusterState state = History(4).state;
  state = set_weight(state, drive_id(3), 70 * GiB, {})->state;
  Facts facts;
  facts.sizes = {{drive_id(1), 400 * GiB}, {drive_id(2), 50 * GiB}, {drive_id(3), 400 * GiB}, {drive_id(4), 105 * GiB}};
  const auto weights = [&] {
    return std::vector{state.drives(0).weight(), state.drives(1).weight(), state.drives(2).weight(), state.drives(3).weight()};
  };
  CHECK_FALSE(follow_growth(state, facts).value());  // data is still being moved
  finish_jobs(state);
  CHECK(follow_growth(state, facts).value());
  CHECK(weights() == std::vector<double>{400, 100, 70, 100});
  state = rebalance(state, facts)->state;
  CHECK(weights() == std::vector<double>{400, 50, 70, 100});
  state = set_weight(state, drive_id(3), 0, facts)->state;
  CHECK(weights() == std::vector<double>{400, 50, 400, 100});
}

TEST_CASE("a drain that was cancelled starts again") {
  Change drain = drain_drive(History(4).state, drive_id(1), {}).value();
  CHECK(drain_drive(drain.state, drive_id(1), {})->plan.job == 0);
  REQUIRE(cancel_job(drain.state, drain.plan.job, 1).has_value());
  drain = drain_drive(drain.state, drive_id(1), {}).value();
  finish_jobs(drain.state);
  CHECK(drained(drain.state, drive_id(1)).value());
}

}  // namespace gabion::metadata::cluster::test
