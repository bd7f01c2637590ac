#include "server/storage/storage.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

#include "common/async.h"
#include "common/check.h"
#include "common/log.h"
#include "metadata/cluster/layout.h"
#include "server/cluster/cluster_setup.h"
#include "server/cluster/member_search.h"
#include "server/cluster/metadata_recovery.h"
#include "server/cluster/node_marker.h"
#include "server/cluster/retry.h"
#include "server/config/addresses.h"
#include "server/config/machine.h"
#include "server/keys/audit_key.h"
#include "server/storage/liveness.h"

namespace gabion::serve {
namespace {

constexpr std::size_t kMemoryShare = 4;
constexpr Duration kWatchInterval = std::chrono::seconds(2);
constexpr Duration kAskInterval = std::chrono::milliseconds(500);
constexpr Duration kWaitInterval = std::chrono::seconds(5);  // between two log lines while there is no leader
constexpr Duration kQuorumAttempt = std::chrono::seconds(3);
constexpr Duration kProbeTimeout = std::chrono::seconds(2);
constexpr const char* kTenant = "default";
constexpr int kExitFenced = 78;  // EX_CONFIG: a restart does not help

std::size_t memory_budget(const Config& config) {
  if (config.memory_bytes != 0) return config.memory_bytes;
  return total_memory(config) / kMemoryShare;
}

bool is_chunkserver(const Config& config) { return describe_node(config).chunkserver(); }

task<std::set<DriveId>> probe_down_drives(gateway::data::Placement& placement, Clock& clock) {
  Context ctx;
  ctx.deadline = clock.now() + kProbeTimeout;
  co_await placement.refresh(ctx);
  const auto view = placement.view();
  std::set<DriveId> down;
  for (const auto& drive : view->drives) {
    if (drive.state != gateway::data::DriveState::up) down.insert(drive.id);
  }
  co_return down;
}

}  // namespace

Result<std::unique_ptr<Storage>> Storage::open(const Config& config, const GetEnv& getenv,
                                               const std::shared_ptr<MasterKeyPlace>& key_place, std::vector<Executor> io,
                                               SteeredClock& clock, Rng& rng, MetricsRegistry& registry,
                                               QuorumWaiting waiting) {
  std::unique_ptr<Storage> storage(new Storage(config, std::move(io), clock, rng, registry));
  storage->waiting_ = std::move(waiting);
  if (auto opened = storage->open_all(getenv, key_place); !opened) {
    if (storage->witnesses_) block_on(storage->background_.executor(), storage->witnesses_->stop());
    if (storage->fence_watch_) block_on(storage->background_.executor(), storage->fence_watch_->stop());
    block_on(storage->background_.executor(), storage->port_->stop(Duration::zero()));
    if (storage->metadata_) block_on(storage->background_.executor(), storage->metadata_->stop());
    return opened.error();
  }
  return storage;
}

Storage::Storage(const Config& config, std::vector<Executor> io, SteeredClock& clock, Rng& rng, MetricsRegistry& registry)
    : config_(config),
      clock_(clock),
      rng_(rng),
      registry_(registry),
      io_threads_(io.size()),
      drives_(config, clock, registry),
      port_(std::make_unique<ClusterPort>(std::move(io), moving_.executors(), clock, registry)) {}

Storage::~Storage() { readers_.join(); }

Result<void> Storage::open_all(const GetEnv& getenv, const std::shared_ptr<MasterKeyPlace>& key_place) {
  clock_.judge().doubt();
  TRY(const erasure::Profile profile, wanted_profile());
  TRY(Enrolled enrolled, enrol(config_, profile, getenv, key_place, background_.executor(), clock_, rng_));
  const bool founding = enrolled.founding, fresh = enrolled.fresh;
  std::vector<OpenDrive> unwritable = std::move(enrolled.unwritable);
  TRY_OK(enter(std::move(enrolled), getenv));
  marks_ = std::make_unique<RunMarks>(self(), drives_, config_, rng_);
  port_->router().add({rpc::Method::run_mark}, *marks_);
  port_->router().add({rpc::Method::known_state}, known_state_);
  known_state_.set({membership_.state(), membership_.version()});
  witnesses_ = std::make_unique<MarkWitnesses>(*port_, clock_, marks_->of_metadata(), config_.accept_older_metadata);
  if (!fresh && membership_.metadata()) witnesses_->start(background_.executor(), other_nodes());
  if (!fresh) TRY_OK(check_absent_drives(unwritable));
  if (!fresh) TRY_OK(membership_.state().nodes_size() < 2 ? marks_->check_drives() : check_against_peers());
  if (!fresh && membership_.metadata()) TRY_OK(choose_metadata_drives(getenv));
  drives_.adopt(std::move(unwritable));  // the checks above must not rely on them
  TRY(const SecretKey audit_key, load_audit_key(drives_.metadata_disks(), secrets_.master_key, cluster_, rng_));
  receipts_.emplace(gateway::audit::SigningKey::Seed{audit_key}, cluster_);
  TRY(audit_, NodeAudit::open({config_, self(), cluster_, audit_key, drives_.disks(), readers_.get_executor(), clock_,
                               registry_}));
  TRY_OK(open_metadata(founding, fresh));
  marks_->skip_when([this](const DriveId& drive) { return lacks_log(drive); });
  time_keeper_ = std::make_unique<gateway::data::TimeKeeper>(metadata(), clock_);
  const auto root = [this] {
    const gateway::iam::Credential now = tenancy_->directory().root();
    return RootCredentials(now.access_key, now.secret_key);
  };
  join_service_ = std::make_unique<JoinService>(metadata(), secrets_, root, clock_, rng_);
  port_->router().add({rpc::Method::join}, *join_service_);
  settings_ = std::make_unique<NodeSettings>(
      NodeSettings::Needs{config_, secrets_, self(), fresh, metadata(), clock_, rng_,
                          [this] { return port_->connected() && level_ >= metadata::kLevelSharedSettings; },
                          std::bind_front(&Storage::set_root, this)});
  open_rotation();
  tenancy_ = std::make_unique<Tenancy>(Tenancy::Needs{config_, secrets_, metadata(), clock_, rng_, accounts_thread_.executor(),
                                                      io_threads_, [this](const auto& record) { hear(record); }});
  keys_ = std::make_unique<gateway::data::KeyStore>(secrets_.master_key, metadata(), clock_, rng_);
  maintenance_ = std::make_unique<NodeMaintenance>(NodeMaintenance::Needs{
      config_, self(), *metadata_, metadata(), *keys_, version_ids_, clock_, rng_, moving_.executors(), background_.executor(),
      accounts_thread_.executor(), [this]() -> ClusterDuties& { return *duties_; },
      [this] { return time_keeper_->is_idle(); }});
  TRY_OK(open_administration());
  layout_ = std::make_unique<ClusterLayout>(*port_, drives_, self(), clock_);
  duties_ = std::make_unique<ClusterDuties>(
      ClusterDuties::Options{self(), config_, *metadata_, *port_, *layout_, drives_, clock_, rng_,
                             audit_ ? &audit_->log() : nullptr, secrets_.place.get()});
  if (port_->connected()) TRY_OK(listen());
  if (founding) {
    std::vector<metadata::DriveInfo> drives;
    for (const auto& drive : drives_.all()) drives.push_back(describe_drive(drive->open, self()));
    TRY_OK(block_on(background_.executor(), found_cluster(metadata(), config_, cluster_, profile, std::move(drives), clock_)));
  }
  // A node that has just joined knows the addresses, and may have joined through a load balancer.
  const std::vector<std::string> candidates = fresh ? std::vector<std::string>() : config_.cluster_join;
  auto search = std::make_unique<MemberSearch>(MemberSearch::Options{*port_, clock_, self(), membership_.state(), candidates},
                                               background_.executor());
  TRY(auto current, wait_for_cluster());
  TRY_OK(with_quorum([this](Context ctx) { return marks_->check_metadata(ctx, metadata()); }, "check the metadata"));
  TRY(current, wait_for_cluster());
  TRY_OK(block_on(background_.executor(), announce_recovery(metadata(), current.state, membership_)));
  TRY_OK(check_class(current.state));
  TRY_OK(tell_description(current.state));
  search.reset();
  TRY_OK(open_drives(current.state, fresh));
  TRY(current, wait_for_cluster());
  TRY_OK(layout_->apply(current.state));
  tenancy_->share_limits(current.state);
  level_ = current.state.level();
  succeeds_node_ = metadata::cluster::namesake_of(current.state, self()) != nullptr;
  starts_paused_ = current.state.background().paused();
  open_data_path();
  maintenance_->attach(*blocks_);
  tenancy_->open_ledger(*blocks_, cluster_, self(), [this] { return duties_->collects_here(); });
  // A wrong master key must be found out now, not at the first read.
  auto key = block_on(background_.executor(), keys_->tenant_key(Context{}, kTenant));
  if (!key) return key.error().within("the master key is not the one this cluster was created with").as(Errc::invalid);
  secrets_.place->proven(drives_.metadata_disks(), secrets_.master_key.all());
  TRY(const SecretKey ids, block_on(background_.executor(), keys_->ids_secret(Context{})));
  version_ids_.replace(ids);
  TRY(events_, NodeEvents::open(config_, self(), version_ids_, metadata(), clock_, registry_));
  admin_parts_.add(events_->health());
  if (founding && !config_.cluster_listen.empty()) {
    TRY_OK(block_on(background_.executor(), open_to_others(config_.cluster_listen)));
  }
  TRY_OK(with_quorum([this](Context ctx) { return settings_->load(ctx); }, "read the cluster's settings"));
  TRY_OK(with_quorum([this](Context ctx) { return time_keeper_->load(ctx); }, "read the believed time"));
  block_on(background_.executor(), witnesses_->stop());
  TRY_OK(with_quorum([this, fresh](Context ctx) { return marks_->begin(ctx, metadata(), fresh); }, "check the drives"));
  if (founding) {
    // The copy policy and the checks of the next start need the list of drives before the first write.
    TRY(current, wait_for_cluster());
    block_on(background_.executor(), keep_state(std::move(current)));
  }
  mark_cluster_complete();
  register_metrics();
  return {};
}

Result<erasure::Profile> Storage::wanted_profile() const {
  if (config_.standard_class.empty()) return erasure::default_profile(config_.data_drive_count());
  return erasure::parse_profile(config_.standard_class);
}

// Who this node is; it connects to the others, if there are any.
Result<void> Storage::enter(Enrolled enrolled, const GetEnv& getenv) {
  cluster_ = enrolled.cluster;
  secrets_ = std::move(enrolled.secrets);
  membership_ = std::move(enrolled.membership);
  self_ = node_of(membership_);
  drives_.set_node(self_);
  drives_.adopt(std::move(enrolled.drives));
  TRY_OK(format_replacements(std::move(enrolled.replacements), getenv));
  TRY_OK(format_dedicated_drives(std::move(enrolled.additions), getenv));
  if (membership_.certificate().empty()) return {};
  renew();
  TRY_OK(port_->connect({cluster_, self()}, credentials_of(membership_)));
  port_->set_peers(membership_.state());
  return {};
}

Result<void> Storage::open_metadata(bool founding, bool fresh) {
  NodeMetadata::Options options{config_, *port_, drives_, background_.executor(), readers_.get_executor(),
                                clock_,  rng_,   registry_};
  options.is_confirmed_by = [this](NodeId node) { return witnesses_->is_confirmed_by(node); };
  options.left_behind = [this]() -> task<void> {
    if (!started_ || stopping_) co_return;
    const auto review = [this]() -> task<void> {
      marks_->forget_witnesses();
      co_await review_metadata_copies();
    };
    co_await run_on(background_.executor(), review());
  };
  metadata_ = std::make_unique<NodeMetadata>(options);
  const auto start = founding ? NodeMetadata::Start::found : fresh ? NodeMetadata::Start::join : NodeMetadata::Start::restart;
  const Result<void> opened = membership_.metadata() ? metadata_->open_member(self(), cluster_, start) : Result<void>();
  if (!opened && opened.error().code == Errc::not_found && membership_.state().nodes_size() > 1) {
    return opened.error().with_message(fmt::format("{}. Bring back a metadata drive of this node. Otherwise give the node up "
                                              "(gabion admin node give-up {}), and join it again with empty drives",
                                              opened.error().message, to_string(self()))).as(Errc::not_found);
  }
  TRY_OK(opened);
  metadata_->open_router(self());
  if (membership_.state().nodes_size() != 0) metadata_->follow({membership_.state(), membership_.version()});
  if (membership_.metadata()) watch_for_fence();
  return {};
}

void Storage::watch_for_fence() {
  const auto others = [this, known = other_nodes()] {
    std::vector<NodeId> members = metadata_->members();
    std::erase(members, self());
    for (const NodeId node : known) {
      if (std::ranges::count(members, node) == 0) members.push_back(node);
    }
    return members;
  };
  const auto end = [disks = drives_.disks()](NodeId told_by) {
    LOG(error, "serve", fmt::format("stopping: this node {}", kFencedSuffix), field("told_by", to_string(told_by)));
    if (auto known = read_membership(disks); known && *known) {
      (*known)->set_fenced(true);
      (void)write_membership(disks, **known);  // it logs its failures, and the next start asks again
    }
    std::_Exit(kExitFenced);
  };
  fence_watch_ = std::make_unique<FenceWatch>(FenceWatch::Options{*port_, clock_, others, end}, background_.executor());
}

Result<void> Storage::listen() {
  std::string address = config_.cluster_listen;
  if (address.empty()) {
    const auto* node = metadata::cluster::find_node(membership_.state(), self());
    if (node != nullptr) address = node->address();
  }
  TRY(const net::ListenAddress at, cluster_listen_address(address));
  const auto listens = port_->listen(at);
  if (listens || listens.error().cause().error_number != EADDRNOTAVAIL) return listens;
  const Error& error = listens.error();
  return error.followed_by(". If this machine's address has changed, set cluster.listen to HOSTNAME:PORT");
}

bool Storage::was_removed() {
  std::vector<task<Result<metadata::Metadata::VersionedClusterState>>> questions;
  const TimePoint deadline = clock_.now() + std::chrono::seconds(1);
  for (const NodeId node : other_nodes()) questions.push_back(ask_known_state(*port_, node, deadline));
  return std::ranges::any_of(block_on(background_.executor(), gather(std::move(questions))), [](const auto& answer) {
    return !answer && answer.error().is(kRemoved);
  });
}

// The state, as soon as somebody leads the metadata.
Result<metadata::Metadata::VersionedClusterState> Storage::wait_for_cluster() {
  for (TimePoint next_log = clock_.now();;) {
    Context ctx;
    if (membership_.state().nodes_size() > 1) ctx.deadline = clock_.now() + kQuorumAttempt;
    auto current = block_on(background_.executor(), metadata().cluster_state(ctx));
    if (current) {
      metadata_->follow(*current);
      return current;
    }
    if (current.error().code != Errc::unavailable && current.error().code != Errc::deadline) return current.error();
    renew();  // the clock may have been set since
    const std::string why = why_no_quorum();
    waiting_(*this, why);
    if (clock_.now() >= next_log) {
      if (was_removed()) return node_removed();
      LOG(warn, "serve", "waiting for the cluster metadata", field("reason", current.error().message), field("state", why));
      next_log = clock_.now() + kWaitInterval;
    }
    block_on(background_.executor(), clock_.sleep(kAskInterval));
  }
}

Result<void> Storage::check_class(const metadata::ClusterState& state) const {
  const erasure::Profile stored{state.data_shards(), state.parity_shards()};
  if (config_.standard_class.empty()) return {};
  TRY(const erasure::Profile wanted, erasure::parse_profile(config_.standard_class));
  if (wanted == stored) return {};
  LOG(warn, "serve", "storage_class.standard applies only to a new cluster; see: gabion admin class set STANDARD K+M",
      field("setting", erasure::to_string(wanted)), field("in_use", erasure::to_string(stored)));
  return {};
}

Result<void> Storage::open_drives(const metadata::ClusterState& state, bool fresh) {
  std::set<DriveId> replacements, added;
  for (const auto& drive : drives_.all()) {
    if (std::ranges::count(config_.replace, drive->open.path) != 0) replacements.insert(drive->id());
    else if (fresh || (drive->open.metadata_only && lacks_complete_mark(drive->open))) added.insert(drive->id());
  }
  drives_.drop([&](const DriveId& id) {
    const bool is_new = replacements.contains(id) || added.contains(id);
    return metadata::cluster::find_drive(state, id) == nullptr && is_chunkserver(config_) && !is_new;
  });
  if (state.level() >= metadata::kLevelHardDisks) drives_.allow_holes();
  drives_.open_engines();
  drives_.log_shared_devices();
  layout_->serve_local_drives();
  std::map<DriveId, std::string> paths;
  for (const auto& drive : drives_.all()) {
    if (metadata::cluster::find_drive(state, drive->id()) != nullptr) paths[drive->id()] = drive->open.path;
  }
  if (auto told = block_on(background_.executor(), announce_paths(metadata(), state, self(), std::move(paths))); !told) {
    LOG(error, "serve", "cannot record the new paths of the drives; status shows the old ones until the next start",
        field("error", told.error().message));
  }
  if (added.empty() || !is_chunkserver(config_)) return {};
  std::vector<metadata::DriveInfo> drives;
  for (const auto& drive : drives_.all()) {
    if (drive->up && added.contains(drive->id())) drives.push_back(describe_drive(drive->open, self()));
  }
  TRY_OK(layout_->apply(state));
  const auto announce = [&]() -> task<Result<void>> {
    std::set<DriveId> down = co_await probe_down_drives(layout_->placement(), clock_);
    co_return co_await announce_drives(metadata(), self(), drives, std::move(down), clock_);
  };
  return block_on(background_.executor(), retry_transient<void>(clock_, "add this node's drives", announce));
}

void Storage::mark_cluster_complete() {
  if (auto marked = mark_complete(drives_.disks()); !marked) {
    LOG(warn, "serve", "cannot mark a drive as initialized", field("error", marked.error().message));
  }
  if (auto written = write_node_marker(config_, cluster_); !written) {
    LOG(error, "serve", "cannot write cluster.marker", field("error", written.error().message));
  }
}

// Before the metadata is opened, so that a new drive that is to hold a part of it is brought up to date with the others.
Result<void> Storage::format_replacements(std::vector<OpenDrive> replacements, const GetEnv& getenv) {
  if (replacements.empty()) return {};
  const erasure::Profile profile = erasure::default_profile(config_.data_drive_count());
  for (OpenDrive& replacement : replacements) {
    if (membership_.state().nodes_size() != 0) {
      TRY(const metadata::DriveInfo lost, choose_lost(membership_.state(), replacement.path));
      if (replacement.metadata_only && !lost.metadata_only()) {
        return Error(Errc::invalid, replacement.path + ": a drive of metadata.drives cannot replace a data drive");
      }
    }
    const bool lacks_copy = config_.metadata_drives.empty() && drives_.metadata_disks().size() < profile.parity + 1;
    const bool metadata = replacement.metadata_only || lacks_copy;
    TRY_OK(check_as_lasting(replacement.path, drives_.devices()));
    TRY_OK(format_replacement(replacement, cluster_, metadata, clock_, rng_));
    std::vector<OpenDrive> one;
    one.push_back(std::move(replacement));
    drives_.adopt(std::move(one));
  }
  TRY_OK(write_membership(drives_.disks(), membership_));
  // A second time, as the new drives get copies of what is kept on drives.
  auto copied = load_secrets(drives_.metadata_disks(), false, rng_, getenv, secrets_.place);
  if (!copied) LOG(error, "serve", "secrets were not copied to the new drive", field("error", copied.error().message));
  return {};
}

// The one that was at the same path, else the only one that is lost.
Result<metadata::DriveInfo> Storage::choose_lost(const metadata::ClusterState& state, const std::string& path) const {
  std::vector<metadata::DriveInfo> lost, given_up;
  for (const metadata::DriveInfo& drive : state.drives()) {
    const bool here = std::any_of(drives_.all().begin(), drives_.all().end(),
                                  [&](const auto& known) { return known->id().raw() == drive.id(); });
    if (NodeId{drive.node()} != self() || here || drive.replaced()) continue;
    if (drive.path() == path) return drive;
    (drive.out() ? given_up : lost).push_back(drive);
  }
  if (lost.empty()) lost = std::move(given_up);
  if (lost.empty()) return Error(Errc::invalid, path + ": there is no lost drive to replace");
  if (lost.size() == 1) return lost.front();
  return Error(Errc::invalid, fmt::format("{}: {} drives are missing, among them {}; mount the new disk where the lost one was",
                                          path, lost.size(), lost.front().path()));
}

Result<void> Storage::tell_description(const metadata::ClusterState& state) {
  const auto* const known = metadata::cluster::find_node(state, self());
  metadata::NodeInfo now = describe_node(config_);
  if (known == nullptr) return node_removed();
  if (config_.cluster_listen.empty()) now.set_address(known->address());  // as `gabion admin cluster init` said
  now.set_id(known->id());
  now.set_draining(known->draining());
  now.set_out(known->out());
  if (now.SerializeAsString() == known->SerializeAsString()) return {};
  return block_on(background_.executor(), describe_anew(metadata(), std::move(now), clock_));
}

void Storage::open_data_path() {
  memory_ = std::make_unique<gateway::data::MemoryBudget>(clock_, memory_budget(config_),
                                                          std::chrono::seconds(config_.memory_wait_seconds));
  const gateway::data::Dependencies dependencies{layout_->placement(), metadata(), *keys_, *memory_, clock_, rng_};
  gateway::data::Options options;
  options.profile = profile();
  blocks_ = std::make_unique<gateway::data::BlockStore>(dependencies, options);
  blocks_->core().pace.set_rate(config_.repair_bytes_per_second);
  layout_->service().watch_reads(clock_, [pace = &blocks_->core().pace](Duration took) {
    pace->note_client(gateway::data::Pace::Access::read, took);
  });
  drives_.set_pace(blocks_->core().pace);
}

void Storage::start() {
  if (audit_) audit_->start();
  drives_.start();
  tenancy_->start();
  keys_->start(accounts_thread_.executor());
  events_->start();
  rotation_->start(background_.executor());
  spawn(background_.executor(), gate_, "watch", watch());
  spawn(background_.executor(), gate_, "watch the metadata space", watch_metadata_space());
  spawn(background_.executor(), gate_, "keep the membership", keep_membership());
  spawn(background_.executor(), gate_, "keep the copies of the master key", keep_key_copies());
  spawn(background_.executor(), gate_, "follow the authority", follow_authority());
  spawn(background_.executor(), gate_, "record the price lists", record_price_lists());
  spawn(background_.executor(), gate_, "ask failed drives", ask_failed_drives());
  spawn(background_.executor(), gate_, "monitor the drives", monitor_drives());
  spawn(background_.executor(), gate_, "retry absent drives", retry_absent_drives());
  spawn(background_.executor(), gate_, "keep the copies of the metadata", keep_metadata_copies());
  spawn(background_.executor(), marking_, "keep the run marks", keep_marks());
  spawn(background_.executor(), gate_, "keep the drives complete", keep_drives_complete());
  const ClusterDuties::Workers workers = maintenance_->start(starts_paused_);
  block_on(background_.executor(), wait_for_first_check());
  duties_->start(background_.executor(), workers,
                 [this](const metadata::Metadata::VersionedClusterState& current) {
                   maintenance_->set_paused(current.state.background().paused());
                   return keep_state(current);
                 });
  block_on(background_.executor(), duties_->wait_for_time());
  block_on(background_.executor(), time_keeper_->poll(duties_->collects_here()));
  spawn(background_.executor(), marking_, "watch the time", watch_time(clock_.judge().jump(clock_.reading()) != 0));
  // They remove what is over, and write down when.
  maintenance_->start_timed();
  tenancy_->bookkeeper().start(background_.executor());
  administration_->traffic().start(background_.executor(), registry_);
  started_ = true;
  block_on(background_.executor(), review_metadata_copies());
  alarms_->start(background_.executor());
  health_metric_->start(moving_.executor());
  spawn(background_.executor(), marking_, "place the replacements", place_replacements());
}

void Storage::stop() {
  const Executor executor = background_.executor();
  if (drives_.hangs()) {
    block_on(executor, metadata_->hand_over());
    LOG(warn, "serve", "a drive is hung and cannot be closed: exiting without a clean shutdown; no data is lost");
    std::_Exit(EXIT_SUCCESS);
  }
  stopping_.set();
  membership_changed_.set();
  block_on(executor, administration_->traffic().stop());
  // Together: where the metadata is out of reach, each may take its whole patience, and those not told yet would begin again.
  Gate needing_the_lead, moving_data;
  tenancy_->begin_stop(executor, needing_the_lead);
  if (fence_watch_) spawn(executor, needing_the_lead, "stop", fence_watch_->stop());
  spawn(executor, needing_the_lead, "stop", rotation_->stop());
  spawn(executor, needing_the_lead, "stop", settings_->stop());
  spawn(executor, needing_the_lead, "stop", alarms_->stop());
  spawn(executor, needing_the_lead, "stop", health_metric_->stop());
  spawn(executor, needing_the_lead, "stop", duties_->stop());
  maintenance_->begin_stop(needing_the_lead, moving_data);
  events_->stop();
  const auto last_mark = [this]() -> task<void> {
    co_await marking_.close();
    time_keeper_->note_activity();
    co_await time_keeper_->poll(metadata_->leader() == self());
    co_await advance_mark();
  };
  spawn(executor, needing_the_lead, "stop", last_mark());
  // The next start goes by the level on the drives, and an upgrade may have been finished a moment ago.
  const auto last_level = [this]() -> task<void> {
    if (level_ == metadata::kNewestLevel) co_return;
    Context ctx;
    ctx.deadline = clock_.now() + kAskInterval;
    auto current = co_await metadata().cluster_state(ctx);
    if (!current || current->state.level() <= level_) co_return;
    co_await keep_state(*std::move(current));
    (void)co_await write_membership_up(membership_);  // it logs its failures
  };
  spawn(executor, needing_the_lead, "stop", last_level());
  block_on(executor, needing_the_lead.close());
  blocks_->core().pace.set_rate(gateway::data::Pace::kFullSpeed);  // no job waits any more
  block_on(executor, metadata_->hand_over());
  block_on(executor, moving_data.close());
  block_on(executor, gate_.close());
  block_on(executor, blocks_->close());
  block_on(executor, keys_->stop());
  block_on(executor, memory_->close());
  block_on(executor, port_->stop(std::chrono::seconds(1)));
  if (audit_) audit_->stop();
  block_on(executor, drives_.stop());
  block_on(executor, marks_->mark_closed());
  block_on(executor, metadata_->stop());
}

task<void> Storage::watch() {
  while (!stopping_) {
    co_await drives_.watch([this](const LocalDrive& drive) { return final_problem(drive); },
                           [this](LocalDrive& drive) { return follow_drive(drive); });
    co_await let_lost_drives_go();
    failure_ = storage_failure(drives_, metadata_->member());
    renew();
    if (started_) maintenance_->collect_if_full();
    co_await stopping_.sleep(clock_, kWatchInterval);
  }
}

task<void> Storage::watch_time(bool jumped) {
  for (; !stopping_; co_await stopping_.sleep(clock_, kWatchInterval)) {
    co_await time_keeper_->poll(duties_->collects_here());
    const bool was_jumped = std::exchange(jumped, clock_.judge().jump(clock_.reading()) != 0);
    if (was_jumped && !jumped) maintenance_->wake_timed();
  }
}

task<void> Storage::watch_metadata_space() {
  while (!stopping_ && metadata_->member() != nullptr) {
    co_await metadata_->member()->check_space();
    co_await stopping_.sleep(clock_, kAskInterval);
  }
}

// Drives on other nodes fail with their node and come back with it.
task<void> Storage::ask_failed_drives() {
  while (!stopping_) {
    Context ctx;
    ctx.deadline = clock_.now() + kAskInterval;
    if (co_await layout_->placement().refresh_failed(ctx)) maintenance_->wake_repair();
    co_await stopping_.sleep(clock_, kAskInterval);
  }
}

void Storage::register_metrics() {
  registry_.add("gabion_drives", "Drives of the cluster.", "", [this] { return double(drives_total()); });
  const auto add_cache = [this](const char* label, const GrowingCache& cache) {
    registry_.add("gabion_cache_capacity_bytes", "Capacity of the caches that grow with the store, in bytes.", label,
                  [cache] { return static_cast<double>(cache.capacity()); });
  };
  add_cache(R"(cache="shard_index")", drives_.index_cache());
  add_cache(R"(cache="metadata")", metadata_->block_cache());
  blocks_->core().metrics.add_to(registry_, *memory_);
  maintenance_->add_to(registry_);
  tenancy_->limiter().add_to(registry_);
}

}  // namespace gabion::serve
