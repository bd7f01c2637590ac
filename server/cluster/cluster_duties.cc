#include "server/cluster/cluster_duties.h"

#include "common/check.h"
#include "common/log.h"
#include "metadata/cluster/layout.h"
#include "metadata/cluster/range_policy.h"
#include "metadata/state/bound_rows.h"
#include "server/cluster/joining.h"
#include "server/tls/certificates.h"

namespace gabion::serve {
namespace {

constexpr std::size_t kPinnedMax = 10'000;  // that are listed in a heartbeat
constexpr Duration kTimePatience = std::chrono::seconds(10);
constexpr Duration kTimePoll = std::chrono::milliseconds(5);

using metadata::cluster::GroupReport;
using metadata::cluster::Heartbeat;
using metadata::cluster::Orders;

constexpr Duration kStarvedLag = std::chrono::milliseconds(100);

std::uint32_t whole_ms(Duration duration) { return static_cast<std::uint32_t>(duration / std::chrono::milliseconds(1)); }

}  // namespace

ClusterDuties::ClusterDuties(Options options)
    : options_(options),
      serves_chunks_(describe_node(options.config).chunkserver()),
      links_({options.self, std::bind_front(&ClusterPort::probe, &options.port), options.clock}) {
  if (options_.metadata.member() != nullptr) open_member_duties();
  relay_ = std::make_unique<metadata::cluster::HeartbeatRelay>(metadata::cluster::HeartbeatRelay::Options{
      options_.port, [this] { return options_.metadata.leader(); }, controller_.get()});
  options_.port.router().add({rpc::Method::relayed_heartbeat}, *relay_);
}

void ClusterDuties::open_member_duties() {
  metadata::cluster::ControllerOptions controller;
  controller.self = options_.self;
  controller.metadata = &options_.metadata.metadata();
  controller.leader = [metadata = &options_.metadata] { return metadata->leader(); };
  controller.term = [member = options_.metadata.member()] { return member->root().raft().status().term; };
  controller.clock = &options_.clock;
  controller.rng = &options_.rng;
  controller.out_after = std::chrono::seconds(options_.config.cluster_out_after_seconds);
  controller.orphans_every = std::chrono::seconds(options_.config.orphans_interval_seconds);
  controller.scrub_every = std::chrono::seconds(options_.config.scrub_interval_seconds);
  controller_ = std::make_unique<metadata::cluster::Controller>(std::move(controller));
  options_.port.router().add({rpc::Method::heartbeat}, *controller_);
  pins_ = std::make_unique<metadata::cluster::PinService>(metadata::cluster::PinService::Needs{
      *controller_, options_.port, options_.clock, [this] { return options_.metadata.leader(); },
      [this] { return workers_->core.pins.all(); }});
  options_.port.router().add({rpc::Method::pinned}, *pins_);
  metadata::cluster::SplitterOptions splitter;
  splitter.metadata = &options_.metadata.metadata();
  splitter.leads = [controller = controller_.get()] { return controller->leads(); };
  splitter.clock = &options_.clock;
  splitter_ = std::make_unique<metadata::cluster::Splitter>(std::move(splitter));
  metadata::cluster::BalancerOptions balancer;
  balancer.metadata = &options_.metadata.metadata();
  balancer.leads = [controller = controller_.get()] { return controller->leads(); };
  balancer.nodes = [controller = controller_.get()] { return controller->nodes(); };
  balancer.clock = &options_.clock;
  balancer_ = std::make_unique<metadata::cluster::Balancer>(std::move(balancer));
  gauge_ = std::make_unique<metadata::RangeGauge>(*options_.metadata.member(), options_.metadata.readers(), options_.clock);
  LeaderSpreadOptions spread;
  spread.self = options_.self;
  spread.groups = [this] { return groups(); };
  spread.hand_over = [this](Context ctx, Handover step) { return hand_over(ctx, step); };
  spread.clock = &options_.clock;
  spread_ = std::make_unique<LeaderSpread>(std::move(spread));
  members_ = std::make_unique<MetadataMembers>(options_.self, [this] { return options_.metadata.groups(); }, options_.clock);
}

void ClusterDuties::start(const Executor& executor, Workers workers, Keep keep) {
  workers_ = std::make_unique<Workers>(workers);
  keep_ = std::move(keep);
  metadata::cluster::AgentOptions agent;
  agent.self = options_.self;
  agent.metadata = &options_.metadata.metadata();
  agent.leader = [metadata = &options_.metadata] { return metadata->leader(); };
  agent.peers = &options_.port;
  agent.controller = controller_.get();
  agent.hints = &options_.metadata.hints();
  agent.clock = &options_.clock;
  agent.report = [this] { return report(); };
  agent.state_changed = [this](metadata::Metadata::VersionedClusterState current) { return follow(std::move(current)); };
  agent.orders = [this](const Orders& orders) { order(orders); };
  agent.clock_ahead = [clock = &options_.clock](std::int64_t micros) { clock->set_ahead(micros); };
  agent.cut_off = [this](bool is_cut_off) { is_cut_off_ = is_cut_off; };
  agent_ = std::make_unique<metadata::cluster::Agent>(std::move(agent));
  options_.layout.epochs().on_newer([agent = agent_.get()] { agent->wake(); });
  hand_drives_over();
  agent_->start(executor);
  links_.start(executor);
  if (!controller_) return;
  controller_->start(executor);
  splitter_->start(executor);
  balancer_->start(executor);
  gauge_->start(executor);
  spread_->start(executor);
  members_->start(executor);
}

task<void> ClusterDuties::wait_for_time() {
  const TimePoint end = options_.clock.now() + kTimePatience;
  while (!agent_->knows_time() && options_.clock.now() < end) co_await options_.clock.sleep(kTimePoll);
}

task<void> ClusterDuties::stop() {
  options_.layout.epochs().on_newer(nullptr);
  const Executor executor = co_await asio::this_coro::executor;
  Gate stopping;
  spawn(executor, stopping, "stop", links_.stop());
  if (members_) spawn(executor, stopping, "stop", members_->stop());
  if (spread_) spawn(executor, stopping, "stop", spread_->stop());
  if (balancer_) spawn(executor, stopping, "stop", balancer_->stop());
  if (gauge_) spawn(executor, stopping, "stop", gauge_->stop());
  if (splitter_) spawn(executor, stopping, "stop", splitter_->stop());
  co_await stopping.close();
  if (controller_) co_await controller_->stop();
  if (agent_) co_await agent_->stop();
}

std::vector<metadata::GroupId> ClusterDuties::trimming(const metadata::ClusterState& state) const {
  return splitter_ ? splitter_->trimming(state) : std::vector<metadata::GroupId>();
}

task<Result<std::vector<metadata::ManifestId>>> ClusterDuties::pinned_elsewhere(Context ctx) {
  GABION_CHECK(controller_ != nullptr, "only metadata members run garbage collection");
  return pins_->pinned(ctx);
}

std::vector<metadata::GroupId> ClusterDuties::led_groups() const {
  std::vector<metadata::GroupId> led;
  for (const auto& status : groups()) {
    if (status.leads) led.push_back(status.group);
  }
  return led;
}

task<Heartbeat> ClusterDuties::report() {
  Heartbeat heartbeat;
  heartbeat.set_ring_epoch(options_.layout.placement().view()->epoch());
  heartbeat.set_oldest_write_ring(workers_->core.write_rings.oldest().value_or(0));
  heartbeat.set_oldest_move_ring(workers_->core.move_rings.oldest().value_or(0));
  report_drives(heartbeat);
  report_full_drives(heartbeat);
  report_jobs(heartbeat);
  report_groups(heartbeat);
  report_activity(heartbeat);
  *heartbeat.mutable_links() = links_.report();
  heartbeat.set_lag_ms(whole_ms(throttling_.pause(options_.clock.now())));
  if (const auto* const member = options_.metadata.member()) {
    // First, so that the rest is at least as new as a check that has ended.
    *heartbeat.mutable_copy_check() = copy_check_report(options_.self, *member, expected_, options_.drives);
    for (std::string& path : unused_metadata_drives(options_.config, expected_, options_.drives)) {
      heartbeat.add_unused_metadata_drives(std::move(path));
    }
    const metadata::MetadataStatus status = member->status();
    if (status.group.lag >= kStarvedLag) heartbeat.set_lag_ms(whole_ms(status.group.lag));
    auto copies = status.log;
    const auto works = [](const auto& copy) { return copy.healthy; };
    heartbeat.set_metadata_failed(status.has_left_a_group || std::ranges::none_of(copies, works) ||
                                  std::ranges::none_of(status.state, works));
    for (const metadata::FailedStateCopy& failed : member->failed_copies()) {
      std::erase_if(copies, [&](const auto& copy) { return copy.drive == failed.drive; });
      const auto is_lost = [&](const auto& drive) { return drive->id() == failed.drive && drive->store && !drive->up; };
      if (std::ranges::any_of(options_.drives.all(), is_lost)) continue;  // reported as a drive that is down
      auto* const report = heartbeat.add_failed_copies();
      report->set_name(failed.name);
      report->set_error(failed.error);
    }
    for (const metadata::FullMetadataDrive& behind : member->full_drives()) {
      std::erase_if(copies, [&](const auto& copy) { return behind.suspended && copy.drive == behind.id; });
    }
    for (const auto& drive : options_.drives.all()) {
      if (!drive->missed_mark || !drive->is_well()) continue;
      std::erase_if(copies, [&](const auto& copy) { return copy.drive == drive->id(); });
    }
    heartbeat.set_metadata_copies(std::ranges::count_if(copies, works));
    // Without one sound drive, the node may need any of the others, so the check before a drain must see them.
    if (heartbeat.metadata_copies() == 0) copies = status.log;
    for (auto& drive : *heartbeat.mutable_drives()) {
      const auto is_here = [&](const auto& copy) { return copy.healthy && copy.drive.raw() == drive.id(); };
      drive.set_holds_log(std::ranges::any_of(copies, is_here));
    }
    spread_->set_unfit(has_link_fault_ || metadata::cluster::is_unfit_to_lead(heartbeat));
  }
  heartbeat.set_audit_failing(options_.audit != nullptr && !options_.audit->works());
  heartbeat.set_audit_lost(options_.audit == nullptr ? 0 : options_.audit->lost().value());
  heartbeat.set_vault_failing(options_.key_place != nullptr && options_.key_place->vault_failing());
  heartbeat.set_key_missing(options_.key_place != nullptr && options_.key_place->file_lacks_key());
  if (options_.exposure) *heartbeat.mutable_exposure() = options_.exposure();
  if (options_.certificates != nullptr) {
    for (auto& fault : options_.certificates->faults()) *heartbeat.add_certificate_faults() = std::move(fault);
  }
  heartbeat.set_foreign_rows(metadata::foreign_rows().value());
  const auto pinned = workers_->core.pins.all();
  heartbeat.set_more_pinned(pinned.size() > kPinnedMax);
  for (std::size_t i = 0; i < pinned.size() && i < kPinnedMax; ++i) heartbeat.add_pinned(pinned[i]);
  co_return heartbeat;
}

void ClusterDuties::report_drives(Heartbeat& heartbeat) const {
  for (const auto& drive : options_.drives.all()) {
    if (drive->is_well() && drive->has_slow_syncs) {
      heartbeat.set_slow_sync_ms(std::max(heartbeat.slow_sync_ms(), whole_ms(drive->probe_time)));
    }
    if (drive->files.sickness() != Sickness::slow) continue;
    heartbeat.add_slow_drives(metadata::cluster::drive_name(options_.self, drive->open.path));
  }
  if (!serves_chunks_) return;  // what it keeps on them is for itself alone
  for (const auto& drive : options_.drives.all()) {
    auto* const report = heartbeat.add_drives();
    report->set_id(std::string(drive->id().raw()));
    const bool takes_writes = drive->takes_writes(), is_rebuilding = drive->is_rebuilding_index();
    report->set_failed(!takes_writes || is_rebuilding);
    report->set_read_only(drive->up && !takes_writes && !is_rebuilding);
    report->set_rebuilding_index(takes_writes && is_rebuilding);
    if (!takes_writes) report->set_reason(drive->up ? "read-only: " + drive->files.rejection().message : drive->outage);
    if (report->rebuilding_index()) report->set_reason("its index is being rebuilt");
    report->set_percent_done(is_rebuilding ? drive->store->rebuilt_percent() : drive->current_check().percent());
    report->set_total_bytes(drive->total_bytes);
    report->set_available_bytes(drive->available_bytes);
    report->set_machine(drive->open.location.machine);
    report->set_file_system(drive->open.location.file_system);
    report->set_device(drive->open.location.device);
    report->set_incomplete(drive->is_incomplete());
    report->set_garbage_bytes(drive->garbage_bytes);
    report->set_metadata_bytes(drive->metadata_bytes);
    report->set_shards(drive->shards);
    report->set_shard_bytes(drive->shard_bytes);
    const WallMicros garbage = drive->garbage_since;
    report->set_garbage_since_us(garbage);
    if (garbage != 0) report->set_erase_by_us(garbage + options_.config.erase_within_seconds * 1'000'000);
    if (garbage == chunkserver::kLongAgo) report->set_erase_by_us(options_.clock.wall());  // it is due already
  }
}

void ClusterDuties::report_full_drives(Heartbeat& heartbeat) const {
  if (options_.metadata.member() == nullptr) return;
  const auto full = options_.metadata.member()->full_drives();
  for (const metadata::FullMetadataDrive& drive : full) {
    auto* const report = heartbeat.add_full_metadata_drives();
    report->set_name(drive.name);
    report->set_suspended(drive.suspended);
    report->set_sick(drive.cause == metadata::FullMetadataDrive::Cause::sick);
    report->set_copying(drive.cause == metadata::FullMetadataDrive::Cause::copying);
  }
  const auto log = options_.metadata.member()->status().log;
  for (const auto& drive : options_.drives.all()) {
    if (!drive->is_well() || std::ranges::count(full, drive->id(), &metadata::FullMetadataDrive::id) != 0) continue;
    if (!drive->missed_mark && std::ranges::count(log, drive->id(), &metadata::LogReplicaStatus::drive) != 0) continue;
    const std::string name = metadata::cluster::drive_name(options_.self, drive->open.path);
    if (!drive->copy_error.empty()) {
      auto* const report = heartbeat.add_failed_copies();
      report->set_name(name);
      report->set_error(drive->copy_error);
    } else if (drive->open.identity.metadata) {
      auto* const report = heartbeat.add_full_metadata_drives();
      report->set_name(name);
      report->set_suspended(true);
      report->set_copying(true);
    }
  }
}

void ClusterDuties::report_jobs(Heartbeat& heartbeat) {
  using gateway::data::WorkAmount;
  const auto add = [&](const auto& progress, std::uint64_t done, std::uint64_t total, std::uint64_t bytes, std::uint64_t failed) {
    if (progress.job == 0) return;
    auto* const report = heartbeat.add_jobs();
    report->set_job(progress.job);
    report->set_share_index(progress.share.index);
    report->set_share_count(progress.share.count);
    report->set_blocks_done(done);
    report->set_blocks_total(total);
    report->set_bytes_moved(bytes);
    report->set_failed_blocks(failed);
    report->set_finished(progress.finished);
  };
  const auto add_time_left = [&](const auto& progress, WorkAmount done, WorkAmount total) {
    const auto meter = time_left_.find(progress.job);
    if (meter == time_left_.end() || progress.finished) return;
    const auto seconds = meter->second.seconds(options_.clock.now(), done, total, workers_->core.pace.rate());
    if (seconds) heartbeat.mutable_jobs()->rbegin()->set_seconds_left(*seconds);
  };
  const auto moved = workers_->rebalancer.progress();
  add(moved, moved.blocks_done, moved.blocks_total, moved.bytes_moved, moved.failed_blocks);
  add_time_left(moved, {moved.blocks_done, moved.bytes_done}, {moved.blocks_total, moved.bytes_total});
  if (moved.waits_for_drives) heartbeat.mutable_jobs()->rbegin()->set_waits_for_drives(true);
  const auto recoded = workers_->reencoder.progress();
  add(recoded, recoded.blocks_done, recoded.blocks_total, recoded.bytes_moved, recoded.failed_blocks);
  add_time_left(recoded, {recoded.blocks_done, recoded.bytes_moved}, {recoded.blocks_total, recoded.bytes_total});
  const auto scrubbed = workers_->scrubber.progress();
  add(scrubbed, scrubbed.shards_done + scrubbed.objects_done, scrubbed.shards_total + scrubbed.objects_total,
      scrubbed.bytes_verified, scrubbed.bad_shards + scrubbed.unread);
  add_time_left(scrubbed, {scrubbed.objects_done, scrubbed.bytes_verified}, {scrubbed.objects_total, scrubbed.bytes_total});
  const auto swept = workers_->sweeper.progress();
  add(swept, swept.shards_done, swept.shards_total, swept.removed_bytes, swept.drives_left_out);
  add_time_left(swept, {swept.shards_done}, {swept.shards_total});
  if (swept.ready) heartbeat.mutable_jobs(heartbeat.jobs_size() - 1)->set_ready(true);
}

std::vector<metadata::raft::GroupStatus> ClusterDuties::groups() const {
  std::vector<metadata::raft::GroupStatus> out;
  for (const metadata::raft::RaftGroup* const group : options_.metadata.groups()) out.push_back(group->status());
  return out;
}

task<Result<void>> ClusterDuties::hand_over(Context ctx, Handover step) {
  for (metadata::raft::RaftGroup* const group : options_.metadata.groups()) {
    if (group->status().group == step.group) co_return co_await group->transfer(ctx, step.to);
  }
  co_return Error(Errc::not_found, "this node is no longer a member of the group");
}

void ClusterDuties::report_groups(Heartbeat& heartbeat) const {
  for (const auto& status : groups()) {
    if (status.group == 0) heartbeat.set_has_root_replica(status.last_index != 0);
    if (!status.leads) continue;
    GroupReport& report = *heartbeat.add_groups();
    report = metadata::cluster::report_of(status);
    metadata::RangeMeasure measure = gauge_->measure(status.group);
    report.set_bytes(measure.bytes);
    report.set_writes_per_second(measure.writes_per_second);
    report.set_size_split(std::move(measure.size_split));
    report.set_load_split(std::move(measure.load_split));
  }
}

void ClusterDuties::report_activity(Heartbeat& heartbeat) const {
  for (GroupReport& report : *heartbeat.mutable_groups()) {
    const metadata::LocalGroup* const group = options_.metadata.member()->find(report.group());
    const auto activity = group == nullptr ? std::nullopt : group->activity();
    if (!activity) continue;
    report.set_quiet_since(activity->quiet_since);
    report.set_no_repairs(activity->no_repairs);
  }
}

task<void> ClusterDuties::follow(metadata::Metadata::VersionedClusterState current) {
  const auto before = options_.layout.placement().view()->epoch();
  if (auto applied = options_.layout.apply(current.state); !applied) {
    LOG(error, "cluster", "cannot apply the new cluster state, keeping the previous one",
        field("error", applied.error().message));
    co_return;
  }
  options_.metadata.follow(current);
  links_.follow(current.state);
  expected_ = expected_drives(current.state, options_.self);
  const std::uint64_t rate = current.state.background().bytes_per_second();
  workers_->core.pace.set_rate(rate != 0 ? rate : options_.config.repair_bytes_per_second);
  if (members_) members_->follow(current.state, current.version);
  if (spread_) spread_->follow(current.state);
  if (gauge_) gauge_->set_policy(metadata::cluster::policy_in_force(current.state));
  if (balancer_) balancer_->wake();
  const auto epoch = options_.layout.placement().view()->epoch();
  if (epoch != before) LOG(info, "cluster", "switched to a new ring", field("epoch", epoch), field("before", before));
  hand_drives_over();
  co_await keep_(current);
}

void ClusterDuties::order(const Orders& orders) {
  std::map<std::uint64_t, gateway::data::TimeLeft> running;  // a pause begins a new estimate
  for (const auto* const work : {&orders.rebalance, &orders.reencode, &orders.scrub, &orders.orphans}) {
    if (*work && !(*work)->paused) running[(*work)->job] = time_left_[(*work)->job];
  }
  time_left_ = std::move(running);
  std::optional<gateway::data::Rebalancer::Assignment> move;
  if (const auto& work = orders.rebalance) {
    gateway::data::Rebalancer::Assignment assignment;
    assignment.job = work->job;
    assignment.epoch = work->epoch;
    assignment.share = {work->index, work->count};
    assignment.paused = work->paused;
    assignment.movers_settled = work->movers_settled;
    assignment.writers_settled = work->writers_settled;
    assignment.by_partition = work->by_partition;
    move = assignment;
  }
  workers_->rebalancer.assign(move);
  std::optional<gateway::data::Reencoder::Assignment> recode;
  if (const auto& work = orders.reencode; work && (work->fence_stands || work->protects)) {
    gateway::data::Reencoder::Assignment assignment;
    assignment.protects = work->protects;
    assignment.job = work->job;
    assignment.epoch = work->epoch;
    assignment.paused = work->paused;
    assignment.share = {work->index, work->count};
    recode = assignment;
  }
  workers_->reencoder.assign(recode);
  // These two would leave the drive out, and report that as a failure.
  const bool awaits_index = std::ranges::any_of(options_.drives.all(), &LocalDrive::is_rebuilding_index);
  std::optional<gateway::data::Scrubber::Assignment> verify;
  if (const auto& work = orders.scrub) {
    gateway::data::Scrubber::Assignment assignment;
    assignment.job = work->job;
    assignment.paused = work->paused || awaits_index;
    assignment.share = {work->index, work->count};
    assignment.deep = work->deep;
    assignment.indexed = work->by_partition;
    assignment.drives = work->drives;
    verify = assignment;
  }
  workers_->scrubber.assign(verify);
  if (auto* const member = options_.metadata.member(); member != nullptr && orders.copy_check != 0) {
    member->request_check(orders.copy_check);
  }
  std::optional<gateway::data::OrphanSweeper::Assignment> sweep;
  if (const auto& work = orders.orphans) {
    gateway::data::OrphanSweeper::Assignment assignment;
    assignment.job = work->job;
    assignment.fence = work->epoch;
    assignment.stands = work->fence_stands;
    assignment.paused = work->paused || awaits_index;
    assignment.share = {work->index, work->count};
    sweep = assignment;
  }
  workers_->sweeper.assign(sweep);
  workers_->repairer.set_share({orders.repair_index, orders.repair_count});
  if (std::exchange(paused_, orders.paused) != orders.paused) {
    if (orders.paused) {
      workers_->repairer.pause();
      workers_->rewrapper.pause();
    } else {
      workers_->repairer.resume();
      workers_->rewrapper.resume();
    }
  }
  links_.set_suspects(orders.suspects);
  has_link_fault_ = orders.has_link_fault;
  if (spread_) spread_->hear(orders.leading);
  if (members_) members_->hear(orders);
}

// To those who go through all that is on this node's drives.
void ClusterDuties::hand_drives_over() {
  std::vector<gateway::data::Scrubber::LocalDrive> to_verify;
  std::vector<gateway::data::OrphanSweeper::LocalDrive> to_sweep;
  for (const auto& drive : options_.drives.all()) {
    if (!drive->up) continue;
    chunkserver::DriveStore* const store = drive->store.get();
    to_verify.push_back({drive->id(), store, store});
    gateway::data::OrphanSweeper::LocalDrive swept;
    swept.id = drive->id();
    swept.store = store;
    swept.position = [store] { return store->position(); };
    swept.list_before = [store](Context ctx, std::uint64_t position, chunkserver::ShardKey from, std::size_t limit) {
      return store->list_before(ctx, position, from, limit);
    };
    to_sweep.push_back(std::move(swept));
  }
  workers_->scrubber.set_drives(std::move(to_verify));
  workers_->sweeper.set_drives(std::move(to_sweep));
}

}  // namespace gabion::serve
