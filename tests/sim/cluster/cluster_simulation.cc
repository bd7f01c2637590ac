#include "tests/sim/cluster/cluster_simulation.h"

#include <fmt/format.h>

#include "maintenance/repair/missing_shards.h"
#include "metadata/cluster/jobs.h"
#include "metadata/level.h"
#include "tests/sim/cluster/cluster_clients.h"
#include "tests/sim/cluster/cluster_liveness.h"
#include "tests/sim/cluster/cluster_node.h"
#include "tests/sim/cluster/crowded_ring.h"
#include "tests/sim/cluster/live_blocks.h"

namespace gabion::test {
namespace {

using namespace gateway::data;  // NOLINT: the subject of every line here
using metadata::Command;
namespace cluster = metadata::cluster;
using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;

constexpr std::uint64_t kKeysOfWorker = 4;
constexpr std::size_t kNodesMax = 7;
constexpr int kStepsOfWorker = 25;
constexpr std::size_t kSlowReaders = 100;

class Simulation {
 public:
  explicit Simulation(const ClusterSimulation& simulation)
      : world_(simulation.seed),
        network_(world_),
        shared_(world_, network_),
        outages_(simulation.outages),
        crowds_(simulation.crowd),
        real_life_(simulation.real_life),
        clones_(simulation.clones),
        ignores_lost_shards_(simulation.ignores_lost_shards) {
    shared_.finish_early = simulation.finish_early;
    shared_.recode_unfenced = simulation.recode_unfenced;
    shared_.hides_waits = simulation.hides_waits;
    shared_.root().state = &metadata_;
    const std::uint32_t voters = !simulation.liveness ? 1 : rng().below(3) == 0 ? 5 : 3;
    for (std::uint32_t n = 2; n <= voters; ++n) shared_.root().voters.push_back(NodeId{n});
    found();
  }
  ~Simulation() {
    network_.heal();
    network_.set_faults({});
    for (auto& node : nodes_) node->stop();
  }

  std::optional<std::string> run() {
    world_.run(chaos());
    settle("after chaos");
    if (!violation_) world_.run(calm());
    if (!violation_) settle("after the calm");
    if (!violation_) leave();
    if (!violation_) clear();
    return violation_;
  }
  std::optional<std::string> run_slow_readers() {
    world_.run(slow_readers());
    return violation_;
  }
  std::optional<std::string> run_liveness() {
    Gate gate;
    start_workers(gate);
    const std::string violation = ClusterLiveness(shared_, nodes_, bucket_, [this] { return start_any_job(); }).run();
    if (!violation.empty()) violate("{}", violation);
    world_.run(gate.close());
    if (!violation_) settle("after the liveness phase");
    return violation_;
  }

 private:
  Rng& rng() { return world_.rng(); }
  Duration random_time(Duration most) { return Duration(rng().below(static_cast<std::uint64_t>(most.count()) + 1)); }
  template <class... Args>
  void violate(fmt::format_string<Args...> format, Args&&... args) {
    if (!violation_) violation_ = fmt::format(format, std::forward<Args>(args)...);
  }
  task<void> pause(Duration most) { return world_.clock().sleep(random_time(most)); }

  // --- The cluster and its operator ---

  metadata::BucketId make_bucket() {
    Command bucket;
    bucket.mutable_create_bucket()->set_name("b");
    bucket.mutable_create_bucket()->set_owner("tenant");
    return metadata_.apply(std::move(bucket)).bucket().id();
  }

  void found() {
    metadata::ClusterState state;
    state.set_automatic_class(true);
    const std::uint64_t each = 1 + rng().below(3);
    for (int n = 1; n <= 5; ++n) {
      auto node = make_node(nodes_.size());
      std::vector<metadata::DriveInfo> drives;
      for (std::uint64_t d = 0; d < each; ++d) drives.push_back(node->add_drive());
      auto change = n == 1 ? cluster::found(std::move(state), node->info(), std::move(drives), {})
                           : cluster::add_node(std::move(state), node->info(), std::move(drives), {});
      state = std::move(change->state);
      nodes_.push_back(std::move(node));
    }
    Command raise, command;
    raise.mutable_raise_level()->set_level(metadata::kNewestLevel);
    metadata_.apply(std::move(raise));
    state.set_level(metadata::kNewestLevel);
    *command.mutable_set_cluster_state()->mutable_state() = std::move(state);
    metadata_.apply(std::move(command));
    for (auto& node : nodes_) node->start();
    world_.run_for(seconds(3));
  }

  std::unique_ptr<ClusterNode> make_node(std::size_t at) {
    return std::make_unique<ClusterNode>(shared_, NodeId{static_cast<std::uint32_t>(at + 1)});
  }

  cluster::Facts leaders_facts() {
    const auto leader = std::ranges::find_if(nodes_, [](const auto& each) { return each->leads(); });
    return (leader == nodes_.end() ? nodes_.front() : *leader)->controller().facts();
  }

  // Changes the layout if it is not refused, at once.
  template <class Plan>
  task<bool> change(Plan plan) {
    auto current = *co_await metadata_.cluster_state({});
    Result<cluster::Change> change = plan(current.state);
    if (!change) co_return false;
    const bool keeps_ring = change->state.previous_rings_size() > current.state.previous_rings_size();
    // Not the ring of a fence: no job would move the shards.
    if (crowds_ && keeps_ring && change->state.jobs().rbegin()->kind() == metadata::JOB_REBALANCE) crowd_ring(change->state);
    Command command;
    *command.mutable_set_cluster_state()->mutable_state() = std::move(change->state);
    command.mutable_set_cluster_state()->set_expected_version(current.version);
    GABION_CHECK(metadata_.apply(std::move(command)).outcome() == metadata::APPLIED, "nobody came in between");
    co_return true;
  }
  task<metadata::ClusterState> state() { co_return (*co_await metadata_.cluster_state({})).state; }

  enum class Lost { without, with };  // drives that fail, or are about to
  // The drives whose shards count: of the state, and not given up.
  task<std::map<DriveId, sim::SimDrive*>> drives_in_service(Lost lost = Lost::without) {
    const metadata::ClusterState now = co_await state();
    std::map<DriveId, sim::SimDrive*> out;
    for (auto& node : nodes_) {
      for (auto& drive : node->drives()) {
        const auto* const info = cluster::find_drive(now, drive->identity.drive);
        if (info == nullptr || info->out()) continue;
        if (lost == Lost::without && lost_.contains(drive->identity.drive)) continue;
        const auto* const owner = cluster::find_node(now, NodeId{info->node()});
        if (owner != nullptr && !owner->out()) out[drive->identity.drive] = drive.get();
      }
    }
    co_return out;
  }

  NodeId random_node() { return NodeId{static_cast<std::uint32_t>(2 + rng().below(nodes_.size() - 1))}; }
  ClusterNode& node(NodeId id) { return *nodes_[static_cast<std::uint32_t>(id) - 1]; }
  DriveId random_drive(const metadata::ClusterState& now) {
    return *DriveId::from_raw(now.drives(static_cast<int>(rng().below(static_cast<std::uint64_t>(now.drives_size())))).id());
  }

  task<void> operate() {
    while (working_ > 0 && !violation_) {
      co_await pause(seconds(8));
      if (real_life_ && !std::exchange(disaster_done_, true)) {
        if (clones_) co_await run_clone(random_node());
        else co_await lose_files(random_node());
      }
      switch (rng().below(outages_ ? 13 : 10)) {
        case 0:
        case 1: co_await cut_off(random_node(), random_time(seconds(12))); break;
        case 2: co_await one_disaster(); break;
        case 3: network_.set_faults({.lost = static_cast<std::uint32_t>(rng().below(15)), .late = 30}); break;
        case 4: network_.set_faults({}); break;
        case 5: co_await start_job(metadata::JOB_ORPHANS); break;
        case 10:
        case 11: co_await cut_power(random_node()); break;
        case 12: co_await fill_drive(node(random_node())); break;
        default: co_await change_layout();
      }
    }
    network_.set_faults({});
    network_.heal();
  }

  task<void> cut_off(NodeId victim, Duration duration) {
    network_.isolate(victim);
    co_await world_.clock().sleep(duration);
    network_.mend(victim);
  }

  // What was not synced is lost, and the node begins anew with what its drives have.
  task<void> cut_power(NodeId victim, std::function<void(sim::SimDrive&)> meanwhile = {}) {
    ClusterNode& before = node(victim);
    for (const auto& drive : before.drives()) {
      if (lost_.contains(drive->identity.drive)) co_return;
    }
    for (const auto& drive : before.drives()) {
      off_.insert(drive->identity.drive);
      // Also what has come since the last look: its other copy may go while nobody can see this one.
      for (auto& [shard, places] : seen_) {
        if (has(*drive, shard.first, shard.second)) places.insert(drive->identity.drive);
        else places.erase(drive->identity.drive);
      }
    }
    auto drives = co_await before.lose_power(sim::kCrashes[rng().below(std::size(sim::kCrashes))]);
    co_await pause(seconds(20));
    for (std::size_t i = 0; meanwhile && i < drives.size(); ++i) meanwhile(*drives[i]);
    const auto at = static_cast<std::size_t>(victim) - 1;
    auto after = make_node(at);
    after->take_drives(std::move(drives));
    nodes_[at] = std::move(after);
    nodes_[at]->start();
    off_.clear();
  }

  task<void> lose_files(NodeId victim) {
    const sim::SimDrive::Copy older = node(victim).drives().front()->copy();
    co_await world_.clock().sleep(seconds(20));
    const std::int64_t jump = (rng().below(2) == 0 ? 1 : -1) * static_cast<std::int64_t>(rng().below(600'000'000));
    world_.clock().jump_wall(jump);
    const std::set<DriveId> doubted{node(victim).drives().front()->identity.drive};
    const auto damage = [&](sim::SimDrive& drive) {
      if (!doubted.contains(drive.identity.drive)) return;
      sim::SimDrive::Copy left = rng().below(2) == 0 ? older : drive.copy();
      if (left != older) std::erase_if(left, [](const auto& file) { return file.first.starts_with("segments/"); });
      drive.put_back(left);
      for (auto& [shard, places] : seen_) places.erase(drive.identity.drive);
    };
    co_await cut_power(victim, damage);
    world_.clock().jump_wall(-jump);
    co_await check_drives(victim, doubted);
  }

  // A clone takes the node's place for a while, and then the original returns without what the clone has stored or deleted.
  task<void> run_clone(NodeId victim) {
    std::map<DriveId, sim::SimDrive::Copy> originals;
    co_await cut_power(victim, [&](sim::SimDrive& drive) { originals[drive.identity.drive] = drive.copy(); });
    co_await world_.clock().sleep(seconds(15));
    std::set<DriveId> doubted;
    const auto bring_back = [&](sim::SimDrive& drive) {
      doubted.insert(drive.identity.drive);
      drive.put_back(originals.at(drive.identity.drive));
      for (auto& [shard, places] : seen_) places.erase(drive.identity.drive);
    };
    co_await cut_power(victim, bring_back);
    co_await check_drives(victim, doubted);
  }

  // As the server checks the drives that it doubts. The server leaves uploads that are in progress to the scrub, which
  // check_places() precedes, so this waits for them.
  task<void> check_drives(NodeId victim, std::set<DriveId> doubted) {
    for (const TimePoint back = world_.clock().now(); !uploads_.empty() && *uploads_.begin() < back;) co_await pause(seconds(1));
    const auto stopping = [] { return false; };
    for (int attempt = 0; attempt < 100 && !ignores_lost_shards_; ++attempt) {
      co_await world_.clock().sleep(seconds(2));
      const auto queued = co_await queue_missing_shards(node(victim).store().core(), doubted, stopping);
      if (queued) break;
    }
  }

  task<void> fill_drive(ClusterNode& at) {
    sim::SimDisk& disk = at.drives()[rng().below(at.drives().size())]->disk;
    const DiskSpace space = disk.space().value();
    disk.set_capacity(space.total_bytes - space.available_bytes + rng().below(1 * MiB));
    co_await pause(seconds(15));
    disk.set_capacity(space.total_bytes);
  }

  // More than one in a run could destroy data by right.
  task<void> one_disaster() {
    if (std::exchange(disaster_done_, true)) co_return;
    if (rng().below(2) == 0) {
      co_await cut_off(random_node(), shared_.out_after + seconds(30));
      co_return;
    }
    ClusterNode& victim = *nodes_[rng().below(nodes_.size())];
    auto& drive = victim.drives()[rng().below(victim.drives().size())];
    drive->disk.fail_sync_after(rng().below(20));
    lost_.insert(drive->identity.drive);
  }

  task<void> start_any_job() {
    switch (rng().below(6)) {
      case 0: return start_job(metadata::JOB_ORPHANS);
      case 1: return start_job(metadata::JOB_SCRUB);
      default: return change_layout();
    }
  }

  task<void> change_layout() {
    const metadata::ClusterState now = co_await state();
    const NodeId some = random_node();
    const DriveId drive = random_drive(now);
    const cluster::Facts facts = leaders_facts();
    switch (rng().below(7)) {
      case 0: co_await grow(facts); break;
      case 1: co_await change([&](auto state) { return cluster::drain_node(std::move(state), some, facts); }); break;
      case 2: co_await change([&](auto state) { return cluster::drain_drive(std::move(state), drive, facts); }); break;
      case 3:
        if (const auto* const info = cluster::find_node(now, some); info != nullptr && !info->out()) {
          co_await change([&](auto state) { return cluster::undrain_node(std::move(state), some, facts); });
        }
        break;
      case 4:
        if (!cluster::find_drive(now, drive)->out()) {
          co_await change([&](auto state) { return cluster::undrain_drive(std::move(state), drive, facts); });
        }
        break;
      case 5: co_await change([&](auto state) { return cluster::remove_drive(std::move(state), drive, facts); }); break;
      default: co_await change([&](auto state) { return cluster::rebalance(std::move(state), facts); });
    }
  }

  task<void> grow(cluster::Facts facts) {
    if (nodes_.size() < kNodesMax && rng().below(2) == 0) {
      auto fresh = make_node(nodes_.size());
      std::vector<metadata::DriveInfo> drives;
      for (std::uint64_t d = 0; d <= rng().below(2); ++d) drives.push_back(fresh->add_drive());
      const metadata::NodeInfo info = fresh->info();
      nodes_.push_back(std::move(fresh));
      co_await change([&](auto state) { return cluster::add_node(std::move(state), info, drives, facts); });
      nodes_.back()->start();
      co_return;
    }
    const NodeId where = random_node();
    if (!node(where).has_power() || node(where).drives().size() >= 4) co_return;
    std::vector<metadata::DriveInfo> drives;
    drives.push_back(node(where).add_drive());
    co_await change([&](auto state) { return cluster::add_drives(std::move(state), where, drives, facts); });
  }

  // --- Clients ---

  task<void> work(std::size_t worker, bool calm) {
    for (int step = 0; step < (calm ? 10 : kStepsOfWorker) && !violation_; ++step) {
      const std::string own = fmt::format("{}/{}", worker, rng().below(kKeysOfWorker));
      const std::string any = fmt::format("{}/{}", rng().below(workers_), rng().below(kKeysOfWorker));
      ClusterNode& at = *nodes_[worker % nodes_at_first_];
      if (!at.clients().enter()) {  // it has no power
        co_await pause(seconds(5));
        continue;
      }
      switch (rng().below(6)) {
        case 0:
        case 1:
        case 2: {
          const auto began = uploads_.insert(world_.clock().now());
          co_await clients_.put_once(at, own);
          uploads_.erase(began);
          break;
        }
        case 3: co_await clients_.delete_once(at, own); break;
        default: co_await clients_.get_once(at, any, calm ? seconds(20) : milliseconds(200), calm);
      }
      at.clients().leave();
      co_await pause(seconds(1));
    }
    --working_;
  }

  // --- What holds all along ---

  task<void> watch() {
    while (!stop_watching_ && !violation_) {
      const auto blocks = co_await live_blocks(metadata_);
      const auto drives = co_await drives_in_service();
      const auto with_lost = co_await drives_in_service(Lost::with);
      std::map<std::pair<BlockId, unsigned>, std::set<DriveId>> now;
      for (const BlockRef& block : blocks) {
        for (unsigned shard = 0; shard < BlockLayout(block).shards(); ++shard) {
          auto& places = now[{block.id, shard}];
          // Of a drive without power it is not known; what it had it must still have.
          for (const DriveId& before : seen_[{block.id, shard}]) {
            if (off_.contains(before)) places.insert(before);
          }
          for (const auto& [id, drive] : with_lost) {
            if (!off_.contains(id) && has(*drive, block.id, shard)) places.insert(id);
          }
          if (!places.empty()) continue;
          for (const DriveId& before : seen_[{block.id, shard}]) {
            if (!drives.contains(before)) continue;
            violate("shard {} of the live block {} was removed from {}: the only one there was, at {} ms", shard,
                    block.id.to_hex(), before.to_hex(), world_.now_ns() / 1'000'000);
          }
        }
      }
      seen_ = std::move(now);
      co_await world_.clock().sleep(milliseconds(250));
    }
  }

  // --- Phases ---

  void start_workers(Gate& gate) {
    nodes_at_first_ = nodes_.size();
    workers_ = working_ = 2 * nodes_at_first_;
    for (std::size_t i = 0; i < workers_; ++i) spawn(world_.executor(), gate, "worker", work(i, false));
  }

  task<void> chaos() {
    Gate gate;
    start_workers(gate);
    spawn(world_.executor(), gate, "operator", operate());
    spawn(world_.executor(), watching_, "watch", watch());
    co_await gate.close();
    co_await call_off_faults();
  }

  // A drive that was to fail and has not yet will not any more.
  task<void> call_off_faults() {
    for (auto& node : nodes_) {
      for (auto& drive : node->drives()) {
        const auto status = co_await drive->engine->status({});
        if (status->health == chunkserver::DriveHealth::failed) continue;
        drive->disk.fail_sync_after(UINT64_MAX);
        lost_.erase(drive->identity.drive);
      }
    }
  }

  task<void> calm() {
    Gate gate;
    working_ = workers_;
    for (std::size_t i = 0; i < workers_; ++i) spawn(world_.executor(), gate, "worker", work(i, true));
    co_await world_.clock().sleep(seconds(20));
    co_await grow(leaders_facts());
    co_await world_.clock().sleep(seconds(20));
    co_await drain_until_the_class_is_narrower();
    co_await gate.close();
  }

  task<void> slow_readers() {
    Gate gate;
    co_await world_.clock().sleep(seconds(10));
    for (std::size_t i = 0; i < kSlowReaders; ++i) {
      spawn(world_.executor(), gate, "reader", read_while_deleted(*nodes_[1 + i % (nodes_.size() - 1)], std::to_string(i)));
    }
    co_await gate.close();
  }
  task<void> read_while_deleted(ClusterNode& at, std::string key) {
    co_await clients_.put_once(at, key);
    Gate gate;
    spawn(world_.executor(), gate, "delete", delete_soon(at, key));
    co_await clients_.get_once(at, key, minutes(1), true);
    co_await gate.close();
  }
  task<void> delete_soon(ClusterNode& at, std::string key) {
    co_await world_.clock().sleep(seconds(1));
    co_await clients_.delete_once(at, std::move(key));
  }

  task<void> drain_until_the_class_is_narrower() {
    for (std::uint32_t n = 2; n <= nodes_.size(); ++n) {
      const cluster::Facts facts = leaders_facts();
      co_await change([&](auto state) { return cluster::drain_node(std::move(state), NodeId{n}, facts); });
      const metadata::ClusterState now = co_await state();
      if (now.has_narrowing()) co_return;
    }
  }

  task<bool> settled() {
    const metadata::ClusterState now = co_await state();
    for (const metadata::Job& job : now.jobs()) {
      if (cluster::active(job)) co_return false;
    }
    if (now.has_narrowing()) co_return false;
    for (const DriveId& drive : lost_) {
      const auto* const info = cluster::find_drive(now, drive);
      if (info != nullptr && !info->out() && !cluster::find_node(now, NodeId{info->node()})->out()) co_return false;
    }
    for (auto& node : nodes_) {
      if (node->store().core().discards.size() != 0) co_return false;
    }
    const auto statistics = co_await metadata_.statistics({});
    co_return statistics->repairs_pending == 0 && statistics->doomed_pending == 0;
  }

  void settle(const std::string& when) {
    world_.run_for(seconds(15));
    wait_until_settled(when);
    if (!violation_) world_.run(check_places(when, Strays::allowed));
    // Writes whose answers were lost may have left shards where nobody looks for them: scrub does. Those that did not happen
    // have left orphans.
    for (const auto kind : {metadata::JOB_SCRUB, metadata::JOB_ORPHANS}) {
      if (!violation_) world_.run(start_job(kind));
      wait_until_settled(when);
    }
    if (violation_) return;
    world_.run(check_places(when, Strays::forbidden));
    world_.run(check_contents(when));
    if (std::exchange(stop_watching_, true)) return;
    world_.run(watching_.close());
  }
  task<void> start_job(metadata::JobKind kind) {
    co_await change([&](auto now) -> Result<cluster::Change> {
      for (const metadata::Job& job : now.jobs()) {
        if (job.kind() == kind && cluster::active(job)) return Error(Errc::conflict, "there is one");
      }
      cluster::Change change;
      cluster::start_job(now, kind, "to be sure", leaders_facts());
      change.state = std::move(now);
      return change;
    });
  }
  void wait_until_settled(const std::string& when) {
    bool done = false;
    for (int round = 0; round < 240 && !done && !violation_; ++round) {
      world_.run_for(seconds(10));
      done = world_.run(settled());
      // What was lost may be impossible to give up for want of drives: an operator adds one.
      if (!done && round == 30) world_.run(add_a_drive());
    }
    if (!done) violate("{}: the cluster does not settle: {}", when, world_.run(unsettled()));
  }
  task<void> add_a_drive() {
    std::vector<metadata::DriveInfo> drives;
    drives.push_back(nodes_[0]->add_drive());
    const cluster::Facts facts = leaders_facts();
    co_await change([&](auto state) { return cluster::add_drives(std::move(state), kMetadataNode, drives, facts); });
  }
  task<std::string> unsettled() {
    const metadata::ClusterState now = co_await state();
    std::string out;
    for (const metadata::Job& job : now.jobs()) {
      if (!cluster::active(job)) continue;
      out += fmt::format("job {} ({}) {}/{}; ", job.id(), job.reason(), job.finished_workers_size(), job.workers_size());
    }
    const auto statistics = co_await metadata_.statistics({});
    out += fmt::format("repairs {}, doomed {}", statistics->repairs_pending, statistics->doomed_pending);
    for (auto& node : nodes_) {
      out += fmt::format(", discards at {}: {}", to_string(node->self()), node->store().core().discards.size());
    }
    co_return out;
  }

  task<void> check_places(std::string when, Strays strays) {
    auto ring = ring::Ring::decode((co_await state()).ring()).value();
    auto drives = co_await drives_in_service();
    const std::string wrong = co_await misplaced(metadata_, std::move(ring), std::move(drives), strays);
    if (!wrong.empty()) violate("{}: {}", when, wrong);
  }

  task<void> check_contents(std::string when) {
    for (const auto& [key, possible] : clients_.ledger().keys()) {
      ClusterNode& at = *nodes_[rng().below(nodes_.size())];
      if (left_.contains(at.self())) continue;
      const auto etag = co_await clients_.get_once(at, key, Duration(0), true);
      if (etag && !clients_.ledger().may_be(key, *etag)) violate("{}: {} is not what was acknowledged", when, key);
    }
  }

  void leave() {
    for (std::uint32_t n = 2; n <= nodes_.size(); ++n) {
      const NodeId leaver{n};
      const cluster::Facts facts = leaders_facts();
      const bool draining =
          world_.run(change([&](auto state) { return cluster::drain_node(std::move(state), leaver, facts); }));
      if (!draining) continue;
      bool removed = false;
      for (int round = 0; round < 120 && !removed; ++round) {
        world_.run_for(seconds(10));
        removed = world_.run(change([&](auto state) { return cluster::remove_node(std::move(state), leaver, facts); }));
      }
      if (!removed) return violate("a node that drains cannot be removed");
      network_.isolate(leaver);
      left_.insert(leaver);
      for (const auto& [key, possible] : clients_.ledger().keys()) {
        world_.run(clients_.get_once(*nodes_[0], key, Duration(0), true));
      }
      settle("after a node left");
      if (violation_) return;
    }
  }

  void clear() {
    for (const auto& [key, possible] : std::map(clients_.ledger().keys())) world_.run(clients_.delete_once(*nodes_[0], key));
    world_.run_for(minutes(3));  // what was kept for writes whose gateways died
    settle("after everything was deleted");
    if (!violation_ && !world_.run(live_blocks(metadata_)).empty()) violate("blocks are kept for writes that are over");
  }

  sim::SimWorld world_;
  sim::SimNetwork network_;
  ClusterShared shared_;
  const bool outages_, crowds_;
  const bool real_life_, clones_, ignores_lost_shards_;
  MemoryMetadata metadata_{world_.clock()};
  std::vector<std::unique_ptr<ClusterNode>> nodes_;
  std::map<std::pair<BlockId, unsigned>, std::set<DriveId>> seen_;
  std::multiset<TimePoint> uploads_;  // when those in progress began
  std::set<DriveId> lost_;
  std::set<DriveId> off_;  // of the node that has no power now
  Gate watching_;
  std::optional<std::string> violation_;
  const metadata::BucketId bucket_ = make_bucket();
  ClusterClients clients_{world_, bucket_, violation_};
  std::size_t nodes_at_first_ = 0, workers_ = 0, working_ = 0;
  std::set<NodeId> left_;  // nodes that were removed at last
  bool disaster_done_ = false;
  bool stop_watching_ = false;
};

}  // namespace

std::optional<std::string> run_cluster_simulation(const ClusterSimulation& simulation) {
  Simulation run(simulation);
  if (simulation.liveness) return run.run_liveness();
  return simulation.only_slow_readers ? run.run_slow_readers() : run.run();
}

}  // namespace gabion::test
