#include "server/storage/storage.h"

#include <cstdlib>

#include "common/log.h"
#include "maintenance/repair/missing_shards.h"
#include "metadata/cluster/layout.h"
#include "metadata/level.h"
#include "server/config/machine.h"
#include "server/local/mark_keeper.h"
#include "server/local/node_certificate.h"
#include "server/local/replacements.h"
#include "server/local/sick_drives.h"

namespace gabion::serve {
namespace {

constexpr std::size_t kMemoryShare = 4;
constexpr Duration kWatchInterval = std::chrono::seconds(2);
constexpr Duration kAbsentDriveInterval = std::chrono::seconds(10);
constexpr Duration kAskInterval = std::chrono::milliseconds(500);
constexpr const char* kTenant = "default";

std::size_t memory_budget(const Config& config) {
  if (config.memory_bytes != 0) return config.memory_bytes;
  return total_memory(config) / kMemoryShare;
}

}  // namespace

Result<void> Storage::open(Services& services, const GetEnv& getenv, const std::shared_ptr<MasterKeyPlace>& key_place,
                           std::function<void(const std::string& reason)> waiting) {
  services_ = &services;
  NodeOpening opening(node_, services, getenv, std::move(waiting));
  TRY(const SecretKey audit_key, opening.open_locally(key_place, [this] { return metadata_copies_.left_behind(); }));
  TRY_OK(open_cluster_services(opening.is_fresh(), audit_key));
  TRY(const metadata::ClusterState state, opening.meet_cluster());
  succeeds_node_ = metadata::cluster::namesake_of(state, self()) != nullptr;
  TRY_OK(open_data_path(state));
  TRY(events_, NodeEvents::open(config(), self(), version_ids_, metadata(), clock(), registry(), tenancy_->meter()));
  admin_parts_.add(events_->health());
  if (opening.is_founding() && !config().cluster_listen.empty()) {
    TRY_OK(block_on(node_.executor(), open_to_others(node_, config().cluster_listen)));
  }
  TRY_OK(opening.with_quorum([this](Context ctx) { return settings_->load(ctx); }, "read the cluster's settings"));
  TRY_OK(opening.with_quorum([this](Context ctx) { return time_keeper_->load(ctx); }, "read the believed time"));
  TRY_OK(opening.begin_run());
  // The copy policy, the node key and the checks of the next start need the list of drives before the first write.
  TRY(auto current, opening.wait_for_cluster());
  block_on(node_.executor(), follow_state(std::move(current)));
  // Before anything is stored on a new drive. The next step repeats a failure.
  if (node_.key.is_set()) (void)block_on(node_.executor(), key_keeper_.keep());
  opening.mark_cluster_complete();
  register_metrics();
  add_data_services();
  add_drive_services();
  add_cluster_services(state.background().paused());
  add_admin_services();
  return {};
}

// What other nodes may call as soon as the cluster port listens, with all that it needs.
Result<void> Storage::open_cluster_services(bool is_fresh, const SecretKey& audit_key) {
  time_keeper_ = std::make_unique<gateway::data::TimeKeeper>(metadata(), node_.clock);
  const auto root = [this] {
    const gateway::iam::Credential now = tenancy_->directory().root();
    return RootCredentials(now.access_key, now.secret_key);
  };
  join_service_ = std::make_unique<JoinService>(metadata(), node_.secrets, root, clock(), rng());
  node_.port.router().add({rpc::Method::join}, *join_service_);
  const auto set_root = [this](RootCredentials given) -> task<void> {
    co_await tenancy_->directory().set_root(given.access_key, given.secret_key);
    co_await key_copies_.keep_root(given.access_key, given.secret_key);
  };
  const auto is_shared = [this] { return node_.port.connected(); };
  settings_ = std::make_unique<NodeSettings>(
      NodeSettings::Needs{config(), secrets(), self(), is_fresh, metadata(), clock(), rng(), is_shared, set_root});
  open_rotation();
  tenancy_ =
      std::make_unique<Tenancy>(Tenancy::Needs{config(), secrets(), metadata(), clock(), rng(), accounts_thread_.executor(),
                                               node_.io.size(), [this](const auto& record) { hear(record); }});
  keys_ = std::make_unique<gateway::data::KeyStore>(secrets().master_key, metadata(), clock(), rng());
  maintenance_ = std::make_unique<NodeMaintenance>(
      NodeMaintenance::Needs{config(), self(), *node_.metadata, metadata(), *keys_, version_ids_, clock(), rng(),
                             node_.moving.executors(), node_.executor(), accounts_thread_.executor(),
                             [this]() -> ClusterDuties& { return *duties_; }, [this] { return time_keeper_->is_idle(); },
                             tenancy_->accounts(), tenancy_->directory()});
  TRY_OK(open_administration(audit_key));
  duties_ = std::make_unique<ClusterDuties>(
      ClusterDuties::Options{self(), config(), *node_.metadata, node_.port, *node_.layout, node_.drives, node_.clock, rng(),
                             node_.audit ? &node_.audit->log() : nullptr, secrets().place.get(), &certificates_,
                             [this] { return conversion_->exposure(); }});
  return {};
}

Result<void> Storage::open_data_path(const metadata::ClusterState& state) {
  tenancy_->share_limits(state);
  memory_ = std::make_unique<gateway::data::MemoryBudget>(node_.clock, memory_budget(node_.config),
                                                          std::chrono::seconds(node_.config.memory_wait_seconds));
  const gateway::data::Dependencies dependencies{node_.layout->placement(), metadata(), *keys_, *memory_, node_.clock, node_.rng};
  gateway::data::Options options;
  options.profile = profile();
  blocks_ = std::make_unique<gateway::data::BlockStore>(dependencies, options);
  blocks_->core().pace.set_rate(node_.config.repair_bytes_per_second);
  node_.layout->service().watch_reads(node_.clock, [pace = &blocks_->core().pace](Duration took) {
    pace->note_client(gateway::data::Pace::Access::read, took);
  });
  node_.drives.set_pace(blocks_->core().pace);
  maintenance_->attach(*blocks_);
  tenancy_->open_ledger(*blocks_, node_.cluster, self(), [this] { return duties_->collects_here(); });
  // A wrong master key must be found out now, not at the first read.
  auto key = block_on(node_.executor(), keys_->tenant_key(Context{}, kTenant));
  if (!key) return key.error().within("the master key is not the one this cluster was created with").as(Errc::invalid);
  node_.secrets.place->proven(node_.drives.metadata_disks(), node_.secrets.master_key.all());
  TRY(const SecretKey ids, block_on(node_.executor(), keys_->ids_secret(Context{})));
  version_ids_.replace(ids);
  return {};
}

void Storage::register_metrics() {
  node_.registry.add("gabion_drives", "Drives of the cluster.", "", [this] { return double(drives_total()); });
  const auto add_cache = [this](const char* label, const GrowingCache& cache) {
    node_.registry.add("gabion_cache_capacity_bytes", "Capacity of the caches that grow with the store, in bytes.", label,
                  [cache] { return static_cast<double>(cache.capacity()); });
  };
  add_cache(R"(cache="shard_index")", node_.drives.index_cache());
  add_cache(R"(cache="metadata")", node_.metadata->block_cache());
  blocks_->core().metrics.add_to(node_.registry, *memory_);
  maintenance_->add_to(node_.registry);
  tenancy_->limiter().add_to(node_.registry);
}

void Storage::add_data_services() {
  const Executor background = node_.executor();
  // The last of its phase, as nothing that follows could close a drive that hangs.
  const auto exit_if_hung = [this]() -> task<void> {
    if (!node_.drives.hangs()) co_return;
    co_await run_on(node_.executor(), node_.metadata->hand_over());
    LOG(warn, "serve", "a drive is hung and cannot be closed: exiting without a clean shutdown; no data is lost");
    std::_Exit(EXIT_SUCCESS);
  };
  services_->add({.name = "hung drives", .phase = Phase::front, .stop = exit_if_hung});
  services_->add({"hand-over", Phase::hand_over, background, {}, [this] { return node_.metadata->hand_over(); }});
  services_->at_stop(Phase::hand_over, [this] { blocks_->core().pace.set_rate(gateway::data::Pace::kFullSpeed); });
  services_->add({"closing mark", Phase::drives, background, {}, [this] { return node_.marks->mark_closed(); }});
  services_->add("drive engines", Phase::drives, background, node_.drives);
  if (node_.audit) services_->add("audit log", Phase::drives, background, *node_.audit);
  services_->add("accounts", Phase::leading, background, tenancy_->directory());
  services_->add("limits", Phase::leading, background, tenancy_->limiter());
  services_->add({"memory budget", Phase::data, background, {}, [this] { return memory_->close(); }});
  services_->add(Phase::data, accounts_thread_.executor(), *keys_);
  services_->add({"data path", Phase::data, background, {}, [this] { return blocks_->close(); }});
  events_->add_to(*services_);
  services_->add(Phase::leading, background, *rotation_);
}

void Storage::add_drive_services() {
  const Executor background = node_.executor();
  const auto add = [&](Periodic& work) { services_->add(Phase::moving, background, work); };
  add(drive_watch_);
  add(node_.membership);
  add(key_copies_);
  add(key_keeper_);
  services_->add(Phase::leading, background, *conversion_);
  add(services_->make<SickDrives>(node_, [this] { maintenance_->wake_repair(); }));
  add(metadata_copies_);
  services_->add(Phase::leading, background, services_->make<MarkKeeper>(node_));
  auto& absent = services_->make<PeriodicCall>(clock(), Schedule{"absent-drives", "", kAbsentDriveInterval},
                                               [this](Context) { return drive_watch_.retry_absent_drives(); });
  absent.rest(kAbsentDriveInterval);  // the start has just looked
  add(absent);
  if (node_.member() != nullptr) {
    services_->every(kAskInterval, "metadata-space", Phase::moving, background, [this] { return node_.member()->check_space(); });
  }
  // Drives on other nodes fail with their node and come back with it.
  services_->every(kAskInterval, "failed-drives", Phase::moving, background, [this]() -> task<void> {
    if (co_await node_.layout->placement().refresh_failed({.deadline = clock().now() + kAskInterval}))
      maintenance_->wake_repair();
  });
}

void Storage::add_cluster_services(bool is_paused) {
  const Executor background = node_.executor();
  services_->every(kWatchInterval, "node-certificate", Phase::moving, background,
                   [this]() -> task<void> { co_return renew_own_certificate(node_); });
  services_->add(Phase::moving, background, {"authority", "", kAskInterval}, [this](Context) { return follow_authority(node_); });
  auto& checks = services_->make<ShardChecks>(node_, std::bind_front(&Storage::queue_missing_shards, this));
  services_->add(Phase::moving, background, checks);
  const ClusterDuties::Workers workers = maintenance_->add_workers(*services_, is_paused);
  const auto start_duties = [this, &checks, workers, background]() -> Result<void> {
    block_on(background, checks.wait_for_first_check());
    duties_->start(background, workers, [this](const auto& current) {
      maintenance_->set_paused(current.state.background().paused());
      return follow_state(current);
    });
    block_on(background, duties_->wait_for_time());
    block_on(background, time_keeper_->poll(duties_->collects_here()));
    return {};
  };
  services_->add({"cluster duties", Phase::leading, background, start_duties, [this] { return duties_->stop(); }});
  services_->add({"feature level", Phase::leading, background, {}, [this] { return keep_last_level(); }});
  // From here on the node knows what time it is. What follows removes what is over, and writes down when.
  services_->add(Phase::leading, background,
                services_->make<gateway::data::TimeWatch>(
                    *time_keeper_, [this] { return duties_->collects_here(); }, [this] { maintenance_->wake_timed(); }));
  maintenance_->add_timed(*services_);
  services_->add(Phase::leading, background, tenancy_->bookkeeper());
  services_->at_start([this, background] {
    node_.started = true;
    block_on(background, metadata_copies_.review_metadata_copies());
  });
  if (!config().replace.empty()) services_->add(Phase::leading, background, services_->make<Replacements>(node_, admin_api()));
}

void Storage::share_settings() {
  services_->at_start([this] { (void)block_on(node_.executor(), settings_->follow()); });  // the next step repeats a failure
  services_->add(Phase::leading, node_.executor(), *settings_);
}

task<Result<void>> Storage::queue_missing_shards(ShardChecks::Search search) {
  auto queue = gateway::data::queue_missing_shards(blocks_->core(), search.drives, search.stopping,
                                                   {search.from.next, search.from.last()}, search.reached);
  CO_TRY(const std::uint64_t missing, co_await run_on(node_.moving.executor(), std::move(queue)));
  if (missing == 0) co_return Result<void>();
  LOG(warn, "serve", "drives lack shards; rebuilding them", field("drives", search.drives.size()), field("shards", missing));
  maintenance_->wake_repair();
  co_return Result<void>();
}

task<void> Storage::follow_state(metadata::Metadata::VersionedClusterState current) {
  if (!node_.membership.follow(current)) co_return;
  join_service_->follow(current.state);
  key_keeper_.wake();
  tenancy_->share_limits(current.state);
}

// The next start goes by the level on the drives, and an upgrade may have been finished a moment ago.
task<void> Storage::keep_last_level() {
  if (node_.state().level() == metadata::kNewestLevel) co_return;
  auto current = co_await metadata().cluster_state({.deadline = clock().now() + kAskInterval});
  if (!current || current->state.level() <= node_.state().level()) co_return;
  co_await follow_state(*std::move(current));
  (void)co_await node_.membership.save();  // it logs its failures
}

void Storage::hear(const metadata::Record& record) {
  rotation_->hear(record);
  time_keeper_->follow(record);
  node_.marks->follow(record);
  if (node_.audit) node_.audit->follow(record);
  settings_->hear(record);
  gateway::data::follow_lost_record(record, blocks_->wrong_versions());
  if (record.key() != gateway::data::kIdsRecord) return;
  // A restore brings the secret of the cluster that was backed up.
  const auto secret = unwrap_key(node_.secrets.master_key, record.value(), gateway::data::kIdsPurpose);
  if (secret) version_ids_.replace(*secret);
}

task<void> Storage::keep_alarm_settings(std::string copy) {
  co_await offload(node_.executor(), [&] {
    if (std::exchange(*node_.membership.record().mutable_alarm_settings(), copy) != copy) node_.membership.save_soon();
  });
}

std::map<std::string, std::string> Storage::drive_paths() const {
  std::map<std::string, std::string> out;
  for (const auto& drive : node_.drives.all()) {
    if (drive->up) out[drive->id().to_hex()] = drive->open.path;
  }
  return out;
}

}  // namespace gabion::serve
