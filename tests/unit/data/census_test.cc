// The census finds data that is less protected than its class, and a job re-encodes it.
#include "maintenance/rebalance/census.h"

#include "health_world.h"
#include "maintenance/rebalance/reencode.h"
#include "metadata/cluster/agent.h"
#include "metadata/cluster/ring_change.h"

namespace gabion::test {
namespace {

namespace cluster = metadata::cluster;
using gateway::data::CensusRecord;
using gateway::data::Coding;
using gateway::data::Reencoder;

struct CensusWorld : HealthWorld {
  explicit CensusWorld(metadata::Level level = metadata::kNewestLevel) : HealthWorld(level) {
    taker.start(world.executor());
    reencoder.start(world.executor());
  }
  ~CensusWorld() {
    world.run(taker.stop());
    world.run(reencoder.stop());
  }
  void put_as(erasure::Profile profile, const std::string& key, std::size_t size) {
    use_profile(profile);
    put(key, text(size));
    use_profile({4, 2});
  }
  std::string put_copies_as(erasure::Profile profile, const std::string& key) {
    std::string content = text(20'000);
    use_profile(profile);
    commit(key, version_of(content), world.run(turn_into_copies(placement, write(content))).value());
    use_profile({4, 2});
    return content;
  }
  void lead() {
    leads = true;
    world.run_for(std::chrono::seconds(5));
  }
  std::uint64_t underprotected() {
    const auto stored = world.run(records.read<CensusRecord>({}, std::string(gateway::data::kCensusRecord))).value();
    REQUIRE(stored.size() == 1);
    return gateway::data::underprotected_bytes(stored.front().value, state()).value();
  }
  // Carries out the open job as the node would.
  Reencoder::Progress reencode() {
    const auto work = cluster::orders_for(NodeId{1}, state(), {}).reencode;
    REQUIRE(work);
    reencoder.assign(Reencoder::Assignment{work->job, work->epoch, {work->index, work->count}, work->paused, work->protects});
    world.run_for(std::chrono::minutes(6));
    return reencoder.progress();
  }
  void finish(const Reencoder::Progress& progress) {
    REQUIRE(progress.finished);
    edit([&](metadata::ClusterState& now) {
      cluster::finish_worker(*cluster::find_job(now, progress.job), NodeId{1}, progress.failed_blocks);
      REQUIRE(cluster::finish_job(now, progress.job, world.clock().wall()));
    });
    world.run_for(std::chrono::seconds(5));
  }
  erasure::Profile profile_of(const std::string& key) { return gateway::data::coding_of(object(key).manifest).profile; }

  bool leads = false;
  gateway::data::CensusTaker taker{
      metadata, records, world.clock(), {[this] { return leads; }, [](std::string_view) { return false; }}};
  Reencoder reencoder{store, Reencoder::ReencodeOptions()};
};

}  // namespace

TEST_CASE("a profile is safer when it survives more nodes, or as many nodes and more drives") {
  const ring::Ring ring = cluster::test::ring_of(cluster::test::cluster_of(4, 3, erasure::Profile{8, 3}));
  const auto weak = [&](Coding stored, erasure::Profile wanted) {
    return gateway::data::is_underprotected(ring, stored, wanted, ring::kNodeHeight);
  };
  CHECK(weak({{1, 0}}, {8, 3}));
  CHECK(weak({{8, 2}}, {8, 3}));
  CHECK(weak({{2, 1}, true}, {8, 3}));
  CHECK_FALSE(weak({{8, 3}}, {8, 3}));
  CHECK_FALSE(weak({{8, 3}}, {8, 2}));
  CHECK_FALSE(weak({{2, 3}, true}, {8, 3}));  // four copies either way
}

TEST_CASE("underprotected data is counted and re-encoded, and other data is left alone") {
  CensusWorld w;
  w.put_as({1, 0}, "inline", 100);
  w.put_as({1, 0}, "single", 300'000);
  w.put_copies_as({2, 1}, "copies");
  w.put_as({2, 2}, "as safe", 300'000);
  w.put_as({3, 3}, "safer", 300'000);
  w.lead();
  CHECK(w.underprotected() == 320'000);
  REQUIRE(w.state().jobs_size() == 1);
  w.finish(w.reencode());
  CHECK(w.underprotected() == 0);
  CHECK(w.state().jobs_size() == 1);
  CHECK(w.profile_of("single") == erasure::Profile{4, 2});
  CHECK(w.profile_of("copies") == erasure::Profile{4, 2});
  CHECK(w.profile_of("as safe") == erasure::Profile{2, 2});
  CHECK(w.profile_of("safer") == erasure::Profile{3, 3});
}

TEST_CASE("stored copies become shards, unless they survive more drives") {
  CensusWorld w(0);
  const std::string content = w.put_copies_as({4, 2}, "copies");
  w.put_copies_as({3, 3}, "safer");
  w.put("copied tail", w.text(gateway::data::kBlockBytes + 100));
  w.raise_level(metadata::kNewestLevel);
  w.lead();
  CHECK(w.underprotected() == 0);
  const Reencoder::Progress progress = w.reencode();
  CHECK(progress.blocks_done == 1);
  w.finish(progress);
  CHECK(w.state().jobs_size() == 1);
  CHECK(w.object("safer").manifest.blocks(0).copies());
  const metadata::Object object = w.object("copies");
  CHECK_FALSE(object.manifest.blocks(0).copies());
  w.lose_shards("copies", 2);
  CHECK((w.world.run(read_all(w.store, object.version.manifest(), object.manifest, 0, content.size())).value() == content));
}

TEST_CASE("a new ring outdates the census only if a class has changed, even if it was changed back") {
  CensusWorld w;
  const auto take = [&] {
    const auto never = [](std::string_view) { return false; };
    return w.world.run(gateway::data::take_census(w.metadata, {}, w.state(), never, [](std::size_t) { return true; })).value();
  };
  const auto new_ring = [&](std::uint32_t data_shards) {
    w.edit([&](metadata::ClusterState& state) {
      state.set_data_shards(data_shards);
      REQUIRE(cluster::renew_ring(state));
    });
  };
  const CensusRecord first = take();
  new_ring(4);
  CHECK(gateway::data::census_is_current(first, w.state()));
  new_ring(3);
  new_ring(4);
  CHECK_FALSE(gateway::data::census_is_current(first, w.state()));
  const CensusRecord unsettled = take();
  w.edit([](metadata::ClusterState& state) { state.clear_previous_rings(); });
  CHECK_FALSE(gateway::data::census_is_current(unsettled, w.state()));
}

TEST_CASE("copies are not wasteful where shards would take as much") {
  const Coding two_copies{{1, 1}, true, true};
  CHECK_FALSE(gateway::data::is_wasteful(two_copies, {1, 1}));
  CHECK_FALSE(gateway::data::is_wasteful(two_copies, {2, 2}));
  CHECK(gateway::data::is_wasteful(two_copies, {2, 1}));
}

TEST_CASE("a block beyond repair ends the job as failed, and the next job comes a day later") {
  CensusWorld w;
  w.put_as({1, 0}, "lost", 300'000);
  w.put_as({1, 0}, "intact", 300'000);
  w.lose_shards("lost", 1);
  w.lead();
  const Reencoder::Progress progress = w.reencode();
  CHECK(progress.failed_blocks == 1);
  w.finish(progress);
  CHECK(w.profile_of("intact") == erasure::Profile{4, 2});
  CHECK(w.state().jobs_size() == 1);
  CHECK(cluster::may_start_protecting(w.state(), w.world.clock().wall() + 86'400'000'000));
}

TEST_CASE("a block on a drive that is down keeps the job open until the drive is back") {
  CensusWorld w;
  w.put_as({1, 0}, "away", 300'000);
  w.lead();
  FakeShardStore& home = *w.drives[*w.placement.view()->home(*gateway::data::block_ref(w.object("away").manifest, 0, 0), 0)];
  home.faults.down = true;
  CHECK_FALSE(w.reencode().finished);
  home.faults.down = false;
  const Reencoder::Progress progress = w.reencode();
  CHECK(progress.finished);
  CHECK(progress.failed_blocks == 0);
}

TEST_CASE("a protecting job waits for a rebalance, and gives way to a narrowing one") {
  metadata::ClusterState state = cluster::test::cluster_of(1, 6);
  const std::uint64_t job = cluster::start_job(state, metadata::JOB_REENCODE, "protect", {});
  CHECK_FALSE(cluster::orders_for(NodeId{1}, state, {}).reencode->paused);
  state = cluster::rebalance(state, {})->state;
  CHECK(cluster::orders_for(NodeId{1}, state, {}).reencode->paused);
  state = cluster::drain_drive(state, cluster::test::drive_id(1), {})->state;
  CHECK(cluster::find_job(state, job)->state() == metadata::JOB_CANCELLED);
  CHECK_FALSE(cluster::orders_for(NodeId{1}, state, {}).reencode->protects);
}

TEST_CASE("a class change comes with a new ring epoch, so that the census finds late commits") {
  metadata::ClusterState state = cluster::test::cluster_of(1, 6);
  const metadata::ClusterState changed = cluster::set_class(state, "STANDARD_IA", {3, 3}, {})->state;
  CHECK(changed.ring_epoch() == state.ring_epoch() + 1);
  CHECK(cluster::set_class(changed, "STANDARD_IA", {3, 3}, {})->state.ring_epoch() == changed.ring_epoch());
}

}  // namespace gabion::test
