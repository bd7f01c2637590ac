#include "tests/sim/cluster/cluster_node.h"

#include "metadata/cluster/members.h"

namespace gabion::test {

using namespace gateway::data;  // NOLINT: what a node is made of
using metadata::cluster::Agent;
using metadata::cluster::AgentOptions;
using metadata::cluster::Controller;
using metadata::cluster::ControllerOptions;
using std::chrono::seconds;

constexpr Duration kStarvedLag = std::chrono::milliseconds(100);  // as in ClusterDuties

ClusterNode::ClusterNode(ClusterShared& shared, NodeId self)
    : shared_(shared),
      self_(self),
      machine_(shared.machine(self)),
      placement_(ring::Ring(), &epochs_),
      memory_(shared.world.clock(), 512 * MiB) {
  sim::SimWorld& world = shared_.world;
  make_metadata();
  if (uses_raft()) make_link_watch();
  router_.add({rpc::Method::shard_put, rpc::Method::shard_read, rpc::Method::shard_stat, rpc::Method::shard_remove,
               rpc::Method::shard_list, rpc::Method::drive_status},
              shards_);
  keys_ = std::make_unique<KeyStore>(shared_.master_key, *metadata_, world.clock(), world.rng());
  Options data;
  data.fetch_bytes = 4 * kSegmentBytes;
  store_ = std::make_unique<BlockStore>(Dependencies{placement_, *metadata_, *keys_, memory_, world.clock(), world.rng()}, data);
  repairer_ = std::make_unique<Repairer>(*store_, Repairer::RepairOptions{.interval = seconds(5)});
  repairer_->set_share({0, 0});  // until it is told
  rebalancer_ = std::make_unique<Rebalancer>(
      *store_, *repairer_, Rebalancer::RebalanceOptions{.blocks_at_once = 4, .retry = seconds(2)});
  Reencoder::ReencodeOptions recode;
  recode.retry = seconds(2);
  reencoder_ = std::make_unique<Reencoder>(*store_, recode);
  scrubber_ = std::make_unique<Scrubber>(*store_, *repairer_, Scrubber::ScrubOptions{.bytes_per_second = 0});
  sweeper_ = std::make_unique<OrphanSweeper>(
      *store_, OrphanSweeper::SweepOptions{.memory_bytes = 600, .entries_per_second = 100});
  Collector::CollectorOptions collect{.interval = seconds(5), .grace = shared_.grace};
  // Some writers are slower than that: what they then commit must be refused.
  collect.kept_age = std::chrono::minutes(1);
  collect.loan_age = std::chrono::minutes(2);
  Controller* const controller = controller_.get();
  collect.collects_here = [this] { return leads(); };
  collect.pinned_elsewhere = [controller](Context ctx) { return controller->pinned(ctx); };
  collector_ = std::make_unique<Collector>(*store_, std::move(collect));
  AgentOptions agent;
  agent.self = self_;
  agent.metadata = metadata_.get();
  agent.leader = [this] { return leader(); };
  agent.peers = &shared_.network.peers(self_);
  agent.controller = controller_.get();
  agent.clock = &world.clock();
  agent.report = [this] { return report(); };
  agent.state_changed = [this](metadata::Metadata::VersionedClusterState current) { return adopt(std::move(current)); };
  agent.orders = [this](const metadata::cluster::Orders& orders) { obey(orders); };
  agent_ = std::make_unique<Agent>(std::move(agent));
  epochs_.on_newer([this] { agent_->wake(); });
}

ClusterNode::~ClusterNode() {
  if (running_) stop();
}

void ClusterNode::make_metadata() {
  sim::SimWorld& world = shared_.world;
  MemoryMetadata* const local = is_voter() && !uses_raft() ? shared_.root().state : nullptr;
  metadata::ClusterMetadataOptions way;
  way.self = self_;
  way.local = local;
  way.local_leader = [] { return kMetadataNode; };
  way.peers = &shared_.network.peers(self_);
  way.clock = &world.clock();
  way.rng = &world.rng();
  metadata_ = std::make_unique<metadata::ClusterMetadata>(std::move(way));
  metadata_->set_members(shared_.root().voters);
  if (!is_voter()) return;
  ControllerOptions options;
  if (uses_raft()) {
    make_replicas();
    options.metadata = metadata_.get();
    options.leader = [this] { return replicas_->status(metadata::kRootGroup).leader; };
    options.term = [this] { return replicas_->status(metadata::kRootGroup).term; };
  } else {
    metadata_service_ = std::make_unique<metadata::MetadataService>([local](metadata::GroupId) { return local; },
                                                                    [](metadata::GroupId) { return kMetadataNode; });
    router_.add({rpc::Method::metadata_commit, rpc::Method::metadata_read}, *metadata_service_);
    options.metadata = local;
    options.leader = [] { return kMetadataNode; };
  }
  options.self = self_;
  options.clock = &world.clock();
  options.rng = &world.rng();
  options.out_after = shared_.out_after;
  options.finish_early = shared_.finish_early;
  controller_ = std::make_unique<Controller>(std::move(options));
  router_.add({rpc::Method::heartbeat}, *controller_);
}

void ClusterNode::make_replicas() {
  constexpr std::uint64_t kEntryMemory = 2 * KiB;  // a replica soon needs a snapshot
  replicas_ = std::make_unique<Replicas>(Replicas::Options{self_, shared_.world, machine_.processor.executor(),
                                                           shared_.network.transport(self_), shared_.network.peers(self_),
                                                           machine_.drive, shared_.groups, kEntryMemory});
  router_.add({rpc::Method::metadata_commit, rpc::Method::metadata_read, rpc::Method::snapshot_open}, *replicas_);
  serve::LeaderSpreadOptions spread;
  spread.self = self_;
  spread.groups = [this] { return replicas(); };
  spread.hand_over = [this](Context ctx, serve::Handover step) { return replicas_->find(step.group)->transfer(ctx, step.to); };
  spread.clock = &shared_.world.clock();
  spread_ = std::make_unique<serve::LeaderSpread>(std::move(spread));
}

void ClusterNode::make_link_watch() {
  using metadata::cluster::HeartbeatRelay, metadata::cluster::LinkWatch;
  relay_ = std::make_unique<HeartbeatRelay>(
      HeartbeatRelay::Options{shared_.network.peers(self_), [this] { return leader(); }, controller_.get()});
  router_.add({rpc::Method::relayed_heartbeat}, *relay_);
  links_ = std::make_unique<LinkWatch>(
      LinkWatch::Options{self_, [this](NodeId node) { return probe(node); }, shared_.world.clock()});
}

task<rpc::ProbeResult> ClusterNode::probe(NodeId node) {
  const Context ctx{.deadline = shared_.world.clock().now() + seconds(3)};
  const auto reply = co_await shared_.network.peers(self_).find(node)->call(ctx, rpc::Method::probe, {}, {});
  co_return reply.error().code == Errc::invalid ? rpc::ProbeResult::works : rpc::ProbeResult::no_connection;
}

NodeId ClusterNode::leader() const { return uses_raft() ? metadata_->leader() : kMetadataNode; }

std::vector<metadata::raft::GroupStatus> ClusterNode::replicas() const {
  return replicas_ && has_power_ ? replicas_->statuses() : std::vector<metadata::raft::GroupStatus>();
}

metadata::DriveInfo ClusterNode::add_drive() {
  chunkserver::DriveOptions options;
  options.segment_bytes = 4 * MiB;
  drives_.push_back(std::make_unique<sim::SimDrive>(shared_.world, options));
  sim::SimDrive& drive = *drives_.back();
  GABION_CHECK(drive.open().has_value(), "a fresh drive opens");
  shards_.add(drive.identity.drive, *drive.engine);
  hand_drives_over();
  metadata::DriveInfo info;
  info.set_id(std::string(drive.identity.drive.raw()));
  info.set_path("/disk" + std::to_string(drives_.size()));
  info.set_weight(1024);  // the GiB of a simulated disk
  return info;
}

void ClusterNode::hand_drives_over() {
  std::vector<Scrubber::LocalDrive> scrubbed;
  std::vector<OrphanSweeper::LocalDrive> swept;
  for (auto& each : drives_) {
    chunkserver::DriveStore* const engine = each->engine.get();
    scrubbed.push_back({each->identity.drive, engine, engine});
    OrphanSweeper::LocalDrive sweep;
    sweep.id = each->identity.drive;
    sweep.store = engine;
    sweep.position = [engine] { return engine->position(); };
    sweep.list_before = [engine](Context ctx, std::uint64_t position, chunkserver::ShardKey from, std::size_t limit) {
      return engine->list_before(ctx, position, from, limit);
    };
    swept.push_back(std::move(sweep));
  }
  scrubber_->set_drives(std::move(scrubbed));
  sweeper_->set_drives(std::move(swept));
}

metadata::NodeInfo ClusterNode::info() const {
  metadata::NodeInfo info;
  info.set_metadata(is_voter());
  info.set_gateway(true);
  info.set_chunkserver(!drives_.empty());
  return info;
}

void ClusterNode::start() {
  const Executor executor = machine_.processor.executor();
  const auto receive = [this](NodeId from, metadata::GroupId group, std::string message) {
    replicas_->receive(from, group, std::move(message));
  };
  shared_.network.attach(self_, executor, receive, &router_);
  if (replicas_) spawn(executor, gate_, "replicas", replicas_->open());
  if (spread_) spread_->start(executor);
  if (links_) links_->start(executor);
  if (controller_) controller_->start(executor);
  repairer_->start(executor);
  rebalancer_->start(executor);
  reencoder_->start(executor);
  scrubber_->start(executor);
  sweeper_->start(executor);
  collector_->start(executor);
  agent_->start(executor);
  running_ = true;
  spawn(executor, gate_, "failed drives", ask_failed_drives());
}

task<void> ClusterNode::end() {
  if (!std::exchange(running_, false)) co_return;
  co_await agent_->stop();
  co_await gate_.close();
  co_await collector_->stop();
  co_await sweeper_->stop();
  co_await scrubber_->stop();
  co_await reencoder_->stop();
  co_await rebalancer_->stop();
  co_await repairer_->stop();
  co_await store_->close();
  co_await memory_.close();
  if (controller_) co_await controller_->stop();
  if (links_) co_await links_->stop();
  if (spread_) co_await spread_->stop();
  shared_.network.disconnect(self_);
  if (replicas_) co_await replicas_->stop();
  co_await shared_.network.drained(self_);
  for (auto& drive : drives_) {
    co_await drive->engine->stop();
    drive->engine.reset();
  }
}

task<ClusterNode::Drives> ClusterNode::lose_power(sim::Crash how) {
  has_power_ = false;
  for (auto& drive : drives_) drive->disk.cut_power_after(0);
  machine_.drive.disk.cut_power_after(0);
  static_cast<void>(machine_.drive.disk.sync_dir(""));  // the operation that the power cut hits
  shared_.network.isolate(self_);
  co_await clients_.close();
  co_await end();
  shared_.network.mend(self_);
  for (auto& drive : drives_) drive->crash(how);
  machine_.drive.disk.crash(how);
  co_return std::move(drives_);
}

void ClusterNode::take_drives(Drives drives) {
  drives_ = std::move(drives);
  for (auto& drive : drives_) {
    GABION_CHECK(drive->open().has_value(), "a drive opens after a power cut");
    shards_.add(drive->identity.drive, *drive->engine);
  }
  hand_drives_over();
}

task<void> ClusterNode::ask_failed_drives() {
  while (running_) {
    const bool back = co_await placement_.refresh_failed(Context());
    if (back) repairer_->wake();
    co_await shared_.world.clock().sleep(seconds(1));
  }
}

chunkserver::ShardStore* ClusterNode::store_of(const DriveId& id, NodeId node) {
  for (auto& drive : drives_) {
    if (drive->identity.drive == id) return drive->engine.get();
  }
  auto& remote = remotes_[id];
  if (!remote) {
    remote = std::make_unique<chunkserver::RemoteShardStore>(*shared_.network.peers(self_).find(node), node, id, epochs_,
                                                             shared_.world.clock());
  }
  return remote.get();
}

task<void> ClusterNode::adopt(metadata::Metadata::VersionedClusterState current) {
  const metadata::ClusterState& state = current.state;
  Placement::Layout layout;
  layout.ring = ring::Ring::decode(state.ring()).value();
  for (const std::string& encoded : state.previous_rings()) layout.previous.push_back(ring::Ring::decode(encoded).value());
  layout.profile = erasure::Profile{state.data_shards(), state.parity_shards()};
  for (const metadata::DriveInfo& drive : state.drives()) {
    const auto* const node = metadata::cluster::find_node(state, NodeId{drive.node()});
    if (drive.out() || node == nullptr || node->out()) continue;
    const DriveId id = *DriveId::from_raw(drive.id());
    layout.drives.push_back({id, store_of(id, NodeId{drive.node()})});
  }
  placement_.update(std::move(layout));
  if (links_) links_->follow(state);
  if (spread_) spread_->follow(state);
  co_return;
}

task<metadata::cluster::Heartbeat> ClusterNode::report() {
  metadata::cluster::Heartbeat heartbeat;
  Core& core = store_->core();
  heartbeat.set_ring_epoch(placement_.view()->epoch());
  heartbeat.set_oldest_write_ring(core.write_rings.oldest().value_or(0));
  heartbeat.set_oldest_move_ring(core.move_rings.oldest().value_or(0));
  for (const metadata::ManifestId id : core.pins.all()) heartbeat.add_pinned(id);
  for (auto& drive : drives_) {
    const auto status = co_await drive->engine->status({});
    metadata::cluster::DriveReport& each = *heartbeat.add_drives();
    each.set_id(std::string(drive->identity.drive.raw()));
    each.set_failed(!status || status->health == chunkserver::DriveHealth::failed);
    if (status) each.set_shard_bytes(status->shard_bytes);
  }
  report_jobs(heartbeat);
  if (links_) *heartbeat.mutable_links() = links_->report();
  for (const metadata::raft::GroupStatus& status : replicas()) {
    if (status.leads) *heartbeat.add_groups() = metadata::cluster::report_of(status);
    if (status.lag >= kStarvedLag) heartbeat.set_lag_ms(static_cast<std::uint32_t>(status.lag / std::chrono::milliseconds(1)));
  }
  co_return heartbeat;
}

void ClusterNode::report_jobs(metadata::cluster::Heartbeat& heartbeat) const {
  using metadata::cluster::JobReport;
  JobReport unsent;
  const auto add = [&](const auto& progress, std::uint64_t done, std::uint64_t total, std::uint64_t failed) -> JobReport& {
    JobReport& job = progress.job == 0 ? unsent : *heartbeat.add_jobs();
    job.set_job(progress.job);
    job.set_share_index(progress.share.index);
    job.set_share_count(progress.share.count);
    job.set_blocks_done(done);
    job.set_blocks_total(total);
    job.set_failed_blocks(failed);
    job.set_finished(progress.finished);
    return job;
  };
  const Rebalancer::Progress moved = rebalancer_->progress();
  add(moved, moved.blocks_done, moved.blocks_total, moved.failed_blocks)
      .set_waits_for_drives(moved.waits_for_drives && !shared_.hides_waits);
  const Reencoder::Progress recoded = reencoder_->progress();
  add(recoded, recoded.blocks_done, recoded.blocks_total, recoded.failed_blocks);
  const Scrubber::Progress scrubbed = scrubber_->progress();
  add(scrubbed, scrubbed.shards_done, scrubbed.shards_total, scrubbed.bad_shards);
  const OrphanSweeper::Progress swept = sweeper_->progress();
  add(swept, swept.shards_done, swept.shards_total, swept.drives_left_out).set_ready(swept.ready);
}

void ClusterNode::obey(const metadata::cluster::Orders& orders) {
  if (links_) links_->set_suspects(orders.suspects);
  if (spread_) {
    spread_->hear(orders.leading);
    spread_->set_unfit(orders.has_link_fault);
  }
  repairer_->set_share({orders.repair_index, orders.repair_count});
  std::optional<Rebalancer::Assignment> move;
  if (const auto& work = orders.rebalance) {
    move.emplace();
    move->job = work->job;
    move->epoch = work->epoch;
    move->share = {work->index, work->count};
    move->paused = work->paused;
    move->movers_settled = work->movers_settled;
    move->writers_settled = work->writers_settled;
    move->by_partition = work->by_partition;
  }
  rebalancer_->assign(move);
  std::optional<Reencoder::Assignment> recode;
  if (const auto& work = orders.reencode; work && (work->fence_stands || shared_.recode_unfenced)) {
    recode = Reencoder::Assignment{work->job, work->epoch, {work->index, work->count}, work->paused};
  }
  reencoder_->assign(recode);
  std::optional<Scrubber::Assignment> scrub;
  if (const auto& work = orders.scrub) scrub = Scrubber::Assignment{work->job, work->paused, {work->index, work->count}};
  if (scrub) scrub->indexed = orders.scrub->by_partition;
  scrubber_->assign(scrub);
  std::optional<OrphanSweeper::Assignment> sweep;
  if (const auto& work = orders.orphans) {
    sweep = OrphanSweeper::Assignment{work->job, work->epoch, work->fence_stands, work->paused, {work->index, work->count}};
  }
  sweeper_->assign(sweep);
}

}  // namespace gabion::test
