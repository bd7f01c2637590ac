// What changes a node while it serves: others may join it, it gets drives, it keeps the newest state of its cluster.
#include <fmt/format.h>

#include <algorithm>

#include "common/calendar.h"
#include "common/log.h"
#include "gateway/billing/prices.h"
#include "maintenance/repair/missing_shards.h"
#include "metadata/cluster/edit_state.h"
#include "metadata/cluster/layout.h"
#include "metadata/state/bound_rows.h"
#include "server/admin/accounts/price_history.h"
#include "server/cluster/authority_change.h"
#include "server/cluster/cluster_setup.h"
#include "server/config/addresses.h"
#include "server/storage/storage.h"

namespace gabion::serve {
namespace {

constexpr Duration kStepInterval = std::chrono::milliseconds(500);
constexpr Duration kStepTime = std::chrono::seconds(5);
constexpr std::uint64_t kAssumedRate = 64 * MiB;  // of a node without a limit, for estimates alone

}  // namespace

Result<void> Storage::open_administration() {
  Administration::Options administration;
  if (!config_.usage_prices.empty()) {
    auto prices = gateway::billing::read_prices(config_.usage_prices);
    if (!prices) return prices.error().within("usage.prices").as(Errc::invalid);
    administration.prices = *std::move(prices);
  }
  ClusterControlOptions& options = administration.control;
  options.self = [this] { return self(); };
  options.leader = [this] { return metadata_->leader(); };
  options.members = [this] { return metadata_->members(); };
  options.reports = [this] {
    if (duties_->controller() == nullptr) return std::vector<NodeReport>();
    return reports_of(duties_->controller()->nodes_with_blamed());
  };
  options.placement = [this] {
    if (duties_->controller() == nullptr) return metadata::cluster::PlacementFacts();
    return metadata::cluster::placement_facts(duties_->controller()->nodes());
  };
  options.groups = [this] { return metadata_->groups(); };
  options.removing = [this](const metadata::ClusterState& state) { return duties_->trimming(state); };
  options.statistics = [this](Context ctx, metadata::GroupId group) { return metadata_->group(group).statistics(ctx); };
  options.replace_authority = [this](metadata::ClusterState& state) {
    return begin_authority_change(state, secrets_.master_key, clock_, rng_);
  };
  options.init = [this](Context, std::string listen) { return run_on(background_.executor(), init(std::move(listen))); };
  options.local_drive = [this](std::string path, ClusterControl::Drive what) {
    return run_on(background_.executor(), local_drive(std::move(path), what));
  };
  options.audit = [this](Context ctx, boost::json::object question) {
    return audit_ ? audit_->answer(ctx, std::move(question)) : answer_without_log(self(), std::move(question));
  };
  options.master_key = [this](Context ctx, boost::json::object question) { return rotation_->answer(ctx, std::move(question)); };
  options.key_destroyed = [this](std::string_view wrapped) { return keys_->is_destroyed(wrapped); };
  options.count_losses = [this](Context ctx, std::set<DriveId> drives) -> task<gateway::data::LossCount> {
    if (!started_) co_return gateway::data::LossCount();
    co_return co_await gateway::data::count_losses(blocks_->core(), ctx, std::move(drives));
  };
  options.find_holders = [this](Context ctx, PendingRepair repair) -> task<Result<gateway::data::BlockHolders>> {
    if (!started_) co_return Error(Errc::unavailable, "this node is still starting");
    co_return co_await gateway::data::find_block_holders(blocks_->core(), ctx, repair.group, repair.manifest, repair.block,
                                                         repair.shards);
  };
  options.tenants = &tenancy_->directory();
  options.parts = &admin_parts_;
  options.metadata = &metadata();
  options.clock = &clock_;
  options.rng = &rng_;
  options.bytes_per_second = config_.repair_bytes_per_second != 0 ? config_.repair_bytes_per_second : kAssumedRate;
  administration.peers = port_.get();
  administration.directory = &tenancy_->directory();
  administration.accounts = &tenancy_->accounts();
  administration.limiter = &tenancy_->limiter();
  administration.keys = {keys_.get(), &maintenance_->destroyer(), &tenancy_->accounts(), &metadata(), &*receipts_, &clock_,
                         std::chrono::seconds(config_.gc_grace_seconds), std::chrono::seconds(config_.erase_within_seconds),
                         &tenancy_->directory()};
  administration.keys.backups = [this](Context ctx, gateway::data::Destruction what) {
    return rotation_->backups(ctx, std::move(what));
  };
  administration.keys.parts = &admin_parts_;
  administration.region = config_.region;
  administration.audit = audit();
  administration.books = [this] { return started_ ? &tenancy_->bookkeeper().books() : nullptr; };
  administration_ = std::make_unique<Administration>(std::move(administration));
  add_admin_parts();
  port_->router().add({rpc::Method::admin}, *administration_);
  return {};
}

void Storage::add_admin_parts() {
  admin_parts_.add(*settings_);
  admin_parts_.add(clock_api_.emplace(*time_keeper_));
  admin_parts_.add(rotation_jobs_.emplace(*keys_, [this] { return rotation_->step_under_way(); }));
  const auto compact_here = [this](bool start) { return run_on(background_.executor(), compact(start)); };
  admin_parts_.add(compact_api_.emplace(CompactApi::Needs{metadata(), self(), administration_->ask_node(), compact_here}));
  const auto has_level = [this] { return level() >= metadata::kLevelNodeReturn; };
  const auto counted = [this] {
    gateway::data::NodeAlarms now;
    now.set_node(static_cast<std::uint32_t>(self()));
    now.set_audit_lost(audit_ ? audit_->log().lost().value() : 0);
    now.set_foreign_rows(metadata::foreign_rows().value());
    return now;
  };
  admin_parts_.add(alarms_.emplace(LastingAlarms::Needs{metadata(), clock_, admin_parts_, has_level, counted}));
  health_metric_.emplace(administration_->control(), clock_, registry_);
}

task<Result<CompactApi::NodeState>> Storage::compact(bool start) {
  CompactApi::NodeState state;
  if (!started_) co_return Error(Errc::unavailable, "this node is still starting");
  for (std::size_t i = 0; i < drives_.all().size(); ++i) {  // a drive may be added meanwhile
    LocalDrive* const drive = drives_.all()[i].get();
    if (!drive->serves_shards()) continue;
    if (start) drive->store->compact_all();
    state.running = state.running || drive->store->is_compacting_all();
    const auto status = co_await drive->store->status(Context{});
    state.reclaimable_bytes += status ? status->garbage_bytes : 0;
  }
  for (const metadata::DriveInfo& info : membership_.state().drives()) {
    const auto works = [&info](const auto& drive) { return drive->serves_shards() && drive->id().raw() == info.id(); };
    if (NodeId{info.node()} != self() || info.out() || std::ranges::any_of(drives_.all(), works)) continue;
    state.skipped_drives.push_back(metadata::cluster::drive_name(info));
  }
  co_return state;
}

task<Result<void>> Storage::init(std::string listen) {
  if (!started_) co_return Error(Errc::unavailable, "this node is still starting");
  if (std::exchange(opening_to_others_, true)) co_return Error(Errc::conflict, "this operation is already in progress");
  const auto done = co_await open_to_others(std::move(listen));
  opening_to_others_ = false;
  co_await settings_->follow();  // before another node joins
  co_return done;
}

// Each step can be repeated, should a later one fail.
task<Result<void>> Storage::open_to_others(std::string listen) {
  if (port_->port() != 0) co_return Error(Errc::already_exists, "this node is already in a cluster");
  if (listen.empty()) listen = config_.cluster_listen;
  if (listen.empty()) {
    co_return Error(Errc::invalid,
                    "specify the cluster port: --listen ADDRESS:PORT, or cluster.listen in the node's configuration");
  }
  CO_TRY(const net::ListenAddress address, cluster_listen_address(listen));
  const std::string reached = config_.cluster_advertise.empty() ? listen : config_.cluster_advertise;
  CO_CHECK(check_reachable(reached));
  CO_CHECK(co_await serve::open_to_others(metadata(), secrets_, self(), reached, membership_, clock_, rng_));
  CO_CHECK(co_await write_membership_up(membership_));
  if (!port_->connected()) CO_CHECK(port_->connect({cluster_, self()}, credentials_of(membership_)));
  CO_CHECK(port_->listen(address));
  LOG(info, "serve", "accepting join requests from other nodes", field("address", reached));
  co_return Result<void>();
}

task<Result<LocalDriveView>> Storage::local_drive(std::string path, ClusterControl::Drive what) {
  if (!started_) co_return Error(Errc::unavailable, "this node is still starting");
  for (const auto& known : drives_.all()) {
    // Whether the cluster counts it as well is for the cluster to say.
    if (known->open.path != path || !known->up) continue;
    co_return LocalDriveView{known->id(), path, describe_drive(known->open, self()).weight()};
  }
  const auto position = static_cast<std::uint32_t>(drives_.all().size());
  // A mount that hangs holds up nobody else.
  auto find = [this, path, position, devices = drives_.devices()]() -> Result<OpenDrive> {
    TRY_OK(check_as_lasting(path, devices));
    return find_new_drive(path, position, cluster_);
  };
  CO_TRY(OpenDrive drive, co_await offload(readers_.get_executor(), std::move(find)));
  LocalDriveView view{drive.identity.drive, path, describe_drive(drive, self()).weight()};
  if (what == ClusterControl::Drive::look) {
    if (view.id.is_zero()) view.id = DriveId::random(rng_);
    co_return view;
  }
  bool metadata = false;
  for (std::size_t i = 0; i < drives_.all().size(); ++i) {
    LocalDrive& lost = *drives_.all()[i];
    if (lost.open.path != path || lost.up) continue;
    metadata = metadata || lost.open.identity.metadata;
    if (!std::exchange(lost.is_lost, true)) {
      lost.outage = "it was replaced";
      co_await follow_drive(lost);
    }
    co_await drives_.let_go(lost);
  }
  // A node that grows keeps as many copies of its metadata as one that started with these drives.
  const std::size_t copies = erasure::default_profile(drives_.all().size() + 1).parity + 1;
  metadata = metadata || (membership_.metadata() && config_.metadata_drives.empty() && drives_.metadata_disks().size() < copies);
  CO_TRY(view.id, co_await open_new_drive(std::move(drive), metadata));
  LOG(info, "serve", "a drive was added", field("drive", path), field("id", view.id.to_hex()));
  co_return view;
}

task<Result<DriveId>> Storage::open_new_drive(OpenDrive drive, bool metadata) {
  const std::string path = drive.path;
  auto make = [this, &drive, metadata, membership = membership_, others = drives_.metadata_disks()]() -> Result<void> {
    TRY_OK(make_drive(drive, cluster_, metadata, clock_, rng_));
    if (metadata) TRY_OK(copy_secrets(*drive.disk, secrets_, others));
    TRY_OK(write_membership({drive.disk.get()}, membership));
    return mark_complete({drive.disk.get()});
  };
  CO_CHECK(co_await offload(readers_.get_executor(), std::move(make)));
  // The drives of this node know that it is to be opened at the next start.
  const auto& added = membership_.added_drives();
  if (std::find(added.begin(), added.end(), path) == added.end()) membership_.add_added_drives(path);
  CO_CHECK(co_await write_membership_up(membership_));
  const LocalDrive* const opened = co_await drives_.add(std::move(drive));
  if (!opened->up) co_return Error(Errc::unavailable, path + " could not be opened as a drive; see the node's log");
  layout_->serve_local_drives();
  co_return opened->id();
}

// Written by one at a time, in the order in which they were asked for.
task<Result<void>> Storage::write_membership_up(Membership membership) {
  auto write = [disks = drives_.disks_up(), membership] { return write_membership(disks, membership); };
  co_return co_await offload(membership_writes_, std::move(write));
}

task<void> Storage::keep_state(metadata::Metadata::VersionedClusterState current) {
  level_ = std::max(level_.load(), current.state.level());
  if (level_ >= metadata::kLevelHardDisks) drives_.allow_holes();
  if (current.version <= membership_.version()) co_return;
  join_service_->follow(current.state);
  known_state_.set(current);
  tenancy_->share_limits(current.state);
  const auto was_removed = [&](const std::string& path) {
    const auto is_at = [&](const metadata::DriveInfo& drive) { return NodeId{drive.node()} == self() && drive.path() == path; };
    return std::ranges::any_of(membership_.state().drives(), is_at) && std::ranges::none_of(current.state.drives(), is_at);
  };
  auto& added = *membership_.mutable_added_drives();
  added.erase(std::remove_if(added.begin(), added.end(), was_removed), added.end());
  *membership_.mutable_state() = std::move(current.state);
  membership_.set_version(current.version);
  membership_changed_.set();
}

task<void> Storage::keep_alarm_settings(std::string copy) {
  co_await offload(background_.executor(), [&] {
    if (std::exchange(*membership_.mutable_alarm_settings(), copy) != copy) membership_changed_.set();
  });
}

task<void> Storage::keep_membership() {
  while (!stopping_) {
    co_await membership_changed_.wait();
    const auto written = co_await write_membership_up(membership_);
    if (!written) LOG(error, "cluster", "cannot save the cluster state on any drive", field("error", written.error().message));
  }
}

task<void> Storage::follow_authority() {
  while (!stopping_) {
    co_await stopping_.sleep(clock_, kStepInterval);
    if (!has_step_to_take(membership_.state(), self())) continue;
    const metadata::ClusterState heard = membership_.state();
    renew();
    // Others rely on it, so it must be so after a restart too.
    if (!follows_authority(membership_, heard) || !co_await write_membership_up(membership_)) continue;
    Context ctx;
    ctx.deadline = clock_.now() + kStepTime;
    const auto take = [&](metadata::ClusterState& state) { return take_step(state, heard, self()); };
    const auto taken = co_await metadata::cluster::edit_state(metadata(), ctx, take);
    if (taken) LOG(info, "cluster", "applied a step of the CA rotation", field("over", !taken->state.has_authority_change()));
  }
}

task<void> Storage::record_price_lists() {
  const auto& prices = administration_->usage().prices();
  WallMicros recorded_until = 0;
  while (prices && !stopping_) {
    const WallMicros now = clock_.believed(), month_ends = beginning_of_next_month(now);
    Duration pause = kStepInterval;
    // A clock that is behind would replace the list of a past month.
    if (started_ && month_ends != recorded_until && clock_.behind() == 0 && level() >= metadata::kLevelPeople) {
      Context ctx;
      ctx.deadline = clock_.now() + kStepTime;
      const auto recorded = co_await record_prices(tenancy_->bookkeeper().books(), ctx, *prices, now);
      if (recorded) {
        recorded_until = month_ends;
        LOG(info, "usage", "recorded the price list of this month");
      } else {
        pause = std::chrono::minutes(1);
        LOG(warn, "usage", "cannot record the price list", field("error", recorded.error().message));
      }
    }
    co_await stopping_.sleep(clock_, pause);
  }
}

void Storage::renew() {
  const auto renewed = renew_certificate(membership_.state(), secrets_, membership_, clock_, rng_);
  if (!renewed) {
    LOG(error, "cluster", "the certificate of this node was not renewed", field("error", renewed.error().message));
    return;
  }
  if (!*renewed) return;
  membership_changed_.set();
  if (!port_->connected()) return;
  auto replaced = port_->replace(credentials_of(membership_));
  if (!replaced) LOG(error, "cluster", "the new certificate cannot be used", field("error", replaced.error().message));
}

}  // namespace gabion::serve
