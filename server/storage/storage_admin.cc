// The part of Storage that connects the admin API and the rotation of the master key with the rest of the node.
#include <algorithm>

#include "gateway/billing/prices.h"
#include "maintenance/repair/missing_shards.h"
#include "metadata/cluster/layout.h"
#include "metadata/state/bound_rows.h"
#include "server/admin/cluster/compact_api.h"
#include "server/admin/health/clock_api.h"
#include "server/admin/health/rollback_health.h"
#include "server/admin/health/health_metric.h"
#include "server/admin/keys/rotation_jobs.h"
#include "server/cluster/authority_change.h"
#include "server/local/new_drives.h"
#include "server/local/node_certificate.h"
#include "server/storage/price_recorder.h"
#include "server/storage/storage.h"

namespace gabion::serve {
namespace {

constexpr std::uint64_t kAssumedRate = 64 * MiB;  // of a node without a limit, for estimates alone

task<Result<doc::NodeCompaction>> compact(NodeBase& node, bool start) {
  doc::NodeCompaction state;
  if (!node.started) co_return Error(Errc::unavailable, "this node is still starting");
  for (std::size_t i = 0; i < node.drives.all().size(); ++i) {  // a drive may be added meanwhile
    LocalDrive* const drive = node.drives.all()[i].get();
    if (!drive->serves_shards()) continue;
    if (start) drive->store->compact_all();
    state.running = state.running || drive->store->is_compacting_all();
    const auto status = co_await drive->store->status(Context{});
    state.reclaimable_bytes += status ? status->garbage_bytes : 0;
  }
  for (const metadata::DriveInfo& info : node.state().drives()) {
    const auto works = [&info](const auto& drive) { return drive->serves_shards() && drive->id().raw() == info.id(); };
    if (NodeId{info.node()} != node.self || info.out() || std::ranges::any_of(node.drives.all(), works)) continue;
    state.skipped_drives.push_back(metadata::cluster::drive_name(info));
  }
  co_return state;
}

}  // namespace

void Storage::open_rotation() {
  MasterKeyRotation::Options options;
  options.keys = node_.secrets.master_key;
  options.place = node_.secrets.place.get();
  options.keep = [this](std::vector<SecretKey> keys) {
    return run_on(node_.executor(), keep_master_keys(std::move(keys)));
  };
  options.wrap_anew = {[this](Context ctx) { return tenancy_->accounts().seal_anew(ctx); },
                       [this](Context ctx) { return keys_->wrap_keys_anew(ctx); },
                       [this](Context ctx) { return rewrap_authority(node_, ctx); },
                       [this](Context ctx) { return admin_parts_.reseal(ctx); }};
  options.self = [this] { return self(); };
  options.leader = [this] { return node_.metadata->leader(); };
  options.catch_up = [this](Context ctx) { return tenancy_->directory().catch_up(ctx); };
  options.ask = [this](Context ctx, NodeId node, AdminRequest request) {
    return ask_node(node_.port, ctx, node, std::move(request));
  };
  options.metadata = &metadata();
  options.clock = &node_.clock;
  options.rng = &node_.rng;
  rotation_ = std::make_unique<MasterKeyRotation>(std::move(options));
  const auto rotate = [this](Context ctx) -> task<Result<void>> {
    boost::json::object question;
    question["do"] = "begin";
    CO_CHECK(co_await rotation_->answer(ctx, std::move(question)));
    co_return Result<void>();
  };
  conversion_.emplace(Conversion::Needs{node_, key_keeper_, [this]() -> AdminAnswers& { return admin_api(); }, rotate});
}

task<Result<void>> Storage::keep_master_keys(std::vector<SecretKey> keys) {
  // The receipt of a destruction says that the master keys up to its time are gone.
  const auto known = keys_->known();
  const auto awaits_rotation = [in_use = names_of(node_.secrets.master_key.all())](const auto& order) {
    const auto& names = order.second->master_keys();
    return names.empty() || std::ranges::any_of(names, [&](const auto& name) { return in_use.find(name) != std::string::npos; });
  };
  const bool erases = keys.size() == 1 && std::ranges::any_of(known->destructions, awaits_rotation);
  CO_CHECK(co_await key_keeper_.keep_master_keys(keys));
  co_return co_await key_copies_.keep_master_keys(std::move(keys), erases);
}

Result<void> Storage::open_administration(const SecretKey& audit_key) {
  Administration::Options administration;
  if (!node_.config.usage_prices.empty()) {
    auto prices = gateway::billing::read_prices(node_.config.usage_prices);
    if (!prices) return prices.error().within("usage.prices").as(Errc::invalid);
    administration.prices = *std::move(prices);
  }
  ClusterControlOptions& options = administration.control;
  options.self = [this] { return self(); };
  options.leader = [this] { return node_.metadata->leader(); };
  options.members = [this] { return node_.metadata->members(); };
  options.reports = [this] {
    if (duties_->controller() == nullptr) return std::vector<NodeReport>();
    return reports_of(duties_->controller()->nodes_with_blamed());
  };
  options.placement = [this] {
    if (duties_->controller() == nullptr) return metadata::cluster::PlacementFacts();
    return metadata::cluster::placement_facts(duties_->controller()->nodes());
  };
  options.groups = [this] { return node_.metadata->groups(); };
  options.removing = [this](const metadata::ClusterState& state) { return duties_->trimming(state); };
  options.statistics = [this](Context ctx, metadata::GroupId group) { return node_.metadata->group(group).statistics(ctx); };
  options.replace_authority = [this](metadata::ClusterState& state) {
    return begin_authority_change(state, node_.secrets.master_key, node_.clock, node_.rng);
  };
  options.init = [this](Context, std::string listen) { return run_on(node_.executor(), init(std::move(listen))); };
  options.local_drive = [this](std::string path, ClusterControl::Drive what) {
    return run_on(node_.executor(), find_drive(std::move(path), what));
  };
  options.audit = [this](Context ctx, boost::json::object question) {
    return node_.audit ? node_.audit->answer(ctx, std::move(question)) : answer_without_log(self(), std::move(question));
  };
  options.master_key = [this](Context ctx, boost::json::object question) { return rotation_->answer(ctx, std::move(question)); };
  options.key_destroyed = [this](std::string_view wrapped) { return keys_->is_destroyed(wrapped); };
  options.count_losses = [this](Context ctx, std::set<DriveId> drives) -> task<gateway::data::LossCount> {
    if (!node_.started) co_return gateway::data::LossCount();
    co_return co_await gateway::data::count_losses(blocks_->core(), ctx, std::move(drives));
  };
  options.find_holders = [this](Context ctx, PendingRepair repair) -> task<Result<gateway::data::BlockHolders>> {
    if (!node_.started) co_return Error(Errc::unavailable, "this node is still starting");
    co_return co_await gateway::data::find_block_holders(blocks_->core(), ctx, repair.group, repair.manifest, repair.block,
                                                         repair.shards);
  };
  options.tenants = &tenancy_->directory();
  options.parts = &admin_parts_;
  options.metadata = &metadata();
  options.clock = &node_.clock;
  options.rng = &node_.rng;
  options.bytes_per_second = node_.config.repair_bytes_per_second != 0 ? node_.config.repair_bytes_per_second : kAssumedRate;
  administration.peers = &node_.port;
  administration.directory = &tenancy_->directory();
  administration.accounts = &tenancy_->accounts();
  administration.limiter = &tenancy_->limiter();
  auto& receipts = services_->make<gateway::audit::SigningKey>(gateway::audit::SigningKey::Seed{audit_key}, node_.cluster);
  administration.keys = {keys_.get(),
                         &maintenance_->destroyer(),
                         &tenancy_->accounts(),
                         &metadata(),
                         &receipts,
                         &node_.clock,
                         std::chrono::seconds(node_.config.gc_grace_seconds),
                         std::chrono::seconds(node_.config.erase_within_seconds),
                         &tenancy_->directory()};
  administration.keys.backups = [this](Context ctx, gateway::data::Destruction what) {
    return rotation_->backups(ctx, std::move(what));
  };
  administration.keys.parts = &admin_parts_;
  administration.region = node_.config.region;
  administration.audit = audit();
  administration.reports = reports_executor();
  administration.books = [this] { return node_.started ? &tenancy_->bookkeeper().books() : nullptr; };
  administration_ = std::make_unique<Administration>(std::move(administration));
  admin_parts_.add(*settings_);
  admin_parts_.add(services_->make<ClockApi>(*time_keeper_));
  admin_parts_.add(services_->make<RollbackHealth>(metadata()));
  admin_parts_.add(services_->make<RotationJobs>(*keys_, [this] { return rotation_->step_under_way(); }));
  const auto compact_here = [this](bool start) { return run_on(node_.executor(), compact(node_, start)); };
  admin_parts_.add(services_->make<CompactApi>(CompactApi::Needs{metadata(), self(), administration_->ask_node(), compact_here}));
  const auto counted = [this] {
    gateway::data::NodeAlarms now;
    now.set_node(static_cast<std::uint32_t>(self()));
    now.set_audit_lost(node_.audit ? node_.audit->log().lost().value() : 0);
    now.set_foreign_rows(metadata::foreign_rows().value());
    return now;
  };
  admin_parts_.add(alarms_.emplace(LastingAlarms::Needs{metadata(), node_.clock, admin_parts_, counted}));
  node_.port.router().add({rpc::Method::admin}, *administration_);
  return {};
}

void Storage::add_admin_services() {
  services_->add(Phase::leading, node_.executor(), {"traffic", "", kTrafficInterval},
                [this](Context) { return administration_->traffic().sample(registry()); });
  services_->add(Phase::leading, node_.executor(), *alarms_);
  services_->add(Phase::leading, node_.moving.executor(), services_->make<HealthMetric>(cluster_control(), clock(), registry()));
  if (const auto& prices = administration_->usage().prices()) {
    services_->add(Phase::moving, node_.executor(),
                  services_->make<PriceRecorder>(*prices, tenancy_->bookkeeper().books(), clock()));
  }
}

task<Result<LocalDriveView>> Storage::find_drive(std::string path, ClusterControl::Drive what) {
  auto found = co_await local_drive(node_, drive_watch_, std::move(path), what);
  // A new drive has its share before the cluster counts on it. The next step repeats a failure.
  if (found && what != ClusterControl::Drive::look) (void)co_await key_keeper_.keep();
  co_return found;
}

task<Result<void>> Storage::init(std::string listen) {
  if (!node_.started) co_return Error(Errc::unavailable, "this node is still starting");
  if (std::exchange(opening_to_others_, true)) co_return Error(Errc::conflict, "this operation is already in progress");
  const auto done = co_await open_to_others(node_, std::move(listen));
  opening_to_others_ = false;
  (void)co_await settings_->follow();  // before another node joins
  co_return done;
}

}  // namespace gabion::serve
