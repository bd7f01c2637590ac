#include "server/local/node_opening.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

#include "common/log.h"
#include "metadata/cluster/layout.h"
#include "metadata/cluster/level_change.h"
#include "metadata/level.h"
#include "server/cluster/cluster_setup.h"
#include "server/cluster/fence_watch.h"
#include "server/cluster/member_search.h"
#include "server/cluster/metadata_recovery.h"
#include "server/cluster/node_marker.h"
#include "server/cluster/retry.h"
#include "server/config/addresses.h"
#include "server/keys/audit_key.h"
#include "server/local/metadata_copies.h"
#include "server/local/new_drives.h"
#include "server/local/node_certificate.h"
#include "server/local/replacements.h"
#include "server/local/start_checks.h"

namespace gabion::serve {
namespace {

constexpr Duration kWaitInterval = std::chrono::seconds(5);  // between two log lines while there is no leader
constexpr Duration kQuorumAttempt = std::chrono::seconds(3);
constexpr Duration kRetryPause = std::chrono::milliseconds(500);
constexpr Duration kProbeTimeout = std::chrono::seconds(2), kProbePause = std::chrono::milliseconds(100);

bool is_chunkserver(const Config& config) { return describe_node(config).chunkserver(); }

// Other nodes reject a new one until they have heard of it, and the code would then not widen.
task<std::set<DriveId>> probe_down_drives(gateway::data::Placement& placement, Clock& clock) {
  for (const TimePoint end = clock.now() + kProbeTimeout;; co_await clock.sleep(kProbePause)) {
    Context ctx;
    ctx.deadline = clock.now() + kProbeTimeout;
    co_await placement.refresh(ctx);
    const auto view = placement.view();
    std::set<DriveId> down;
    for (const auto& drive : view->drives) {
      if (drive.state != gateway::data::DriveState::up) down.insert(drive.id);
    }
    if (down.empty() || clock.now() >= end) co_return down;
  }
}

}  // namespace

Result<void> NodeOpening::add_running(std::string name, Phase phase, std::function<task<void>()> stop) {
  services_.add({std::move(name), phase, node_.executor(), {}, std::move(stop)});
  return services_.start();
}

Result<SecretKey> NodeOpening::open_locally(const std::shared_ptr<MasterKeyPlace>& key_place,
                                            std::function<task<void>()> left_behind) {
  NodeBase& node = node_;
  node.clock.judge().doubt();
  node.key = key_place->node_key();
  TRY_OK(add_running("cluster port", Phase::cluster_port, [&node] { return node.port.stop(std::chrono::seconds(1)); }));
  TRY(const erasure::Profile profile, wanted_profile());
  TRY(Enrolled enrolled, enrol(node.config, profile, getenv_, key_place, node.executor(), node.clock, node.rng));
  std::vector<OpenDrive> unwritable = std::move(enrolled.unwritable);
  TRY_OK(enter(std::move(enrolled)));
  const Membership& membership = node.membership.record();
  node.marks = std::make_unique<RunMarks>(
      RunMarks::Needs{node.cluster, node.self, node.drives, node.config, node.readers.get_executor(), node.clock, node.rng});
  node.port.router().add({rpc::Method::run_mark}, *node.marks);
  node.port.router().add({rpc::Method::known_state}, node.membership.known_state());
  node.membership.known_state().set({node.state(), membership.version()});
  node.witnesses =
      std::make_unique<MarkWitnesses>(node.port, node.clock, node.marks->of_metadata(), node.config.accept_older_metadata);
  TRY_OK(add_running("mark witnesses", Phase::leading, [&node] { return node.witnesses->stop(); }));
  if (!is_fresh_) {
    if (membership.metadata()) node.witnesses->start(node.executor(), node.membership.other_nodes());
    TRY_OK(check_absent_drives(node, unwritable));
    TRY_OK(node.state().nodes_size() < 2 ? node.marks->check_drives() : check_against_peers(node));
    if (membership.metadata()) TRY_OK(choose_metadata_drives(node, getenv_));
  }
  node.drives.adopt(std::move(unwritable));  // the checks above must not rely on them
  TRY(SecretKey audit_key,
      load_audit_key(node.drives.metadata_disks(), node.key, node.secrets.master_key, node.cluster, node.rng));
  TRY(node.audit, NodeAudit::open({node.config, node.self, node.cluster, audit_key, node.key, node.drives,
                                   node.readers.get_executor(), node.clock, node.registry}));
  TRY_OK(open_metadata(std::move(left_behind)));
  node.marks->skip_when([&node](const DriveId& drive) { return node.lacks_log(drive); });
  node.layout = std::make_unique<ClusterLayout>(node.port, node.drives, node.self, node.clock);
  return audit_key;
}

Result<metadata::ClusterState> NodeOpening::meet_cluster() {
  if (node_.port.connected()) TRY_OK(listen());
  if (is_founding_) {
    std::vector<metadata::DriveInfo> drives;
    for (const auto& drive : node_.drives.all()) drives.push_back(describe_drive(drive->open, node_.self));
    TRY(const erasure::Profile profile, wanted_profile());
    TRY_OK(block_on(node_.executor(), found_cluster(node_.cluster_metadata(), node_.config, node_.cluster, profile,
                                                    std::move(drives), node_.clock)));
  }
  // A node that has just joined knows the addresses, and may have joined through a load balancer.
  const std::vector<std::string> candidates = is_fresh_ ? std::vector<std::string>() : node_.config.cluster_join;
  auto search = std::make_unique<MemberSearch>(
      MemberSearch::Options{node_.port, node_.clock, node_.self, node_.state(), candidates}, node_.executor());
  TRY(auto current, wait_for_cluster());
  TRY_OK(with_quorum([this](Context ctx) { return node_.marks->check_metadata(ctx, node_.cluster_metadata()); },
                     "check the metadata"));
  TRY(current, migrate_metadata());
  TRY_OK(block_on(node_.executor(), announce_recovery(node_.cluster_metadata(), current.state, node_.membership.record())));
  TRY_OK(check_class(current.state));
  TRY_OK(tell_description(current.state));
  search.reset();
  TRY_OK(open_drives(current.state));
  TRY(current, wait_for_cluster());
  TRY_OK(node_.layout->apply(current.state));
  return std::move(current.state);
}

Result<void> NodeOpening::begin_run() {
  block_on(node_.executor(), node_.witnesses->stop());
  return with_quorum([this](Context ctx) { return node_.marks->begin(ctx, node_.cluster_metadata(), is_fresh_); },
                     "check the drives");
}

void NodeOpening::mark_cluster_complete() {
  if (auto marked = mark_complete(node_.drives.disks()); !marked) {
    LOG(warn, "serve", "cannot mark a drive as initialized", field("error", marked.error().message));
  }
  if (auto written = write_node_marker(node_.config, node_.cluster); !written) {
    LOG(error, "serve", "cannot write cluster.marker", field("error", written.error().message));
  }
}

Result<erasure::Profile> NodeOpening::wanted_profile() const {
  if (node_.config.standard_class.empty()) return erasure::default_profile(node_.config.data_drive_count());
  return erasure::parse_profile(node_.config.standard_class);
}

// Who this node is; it connects to the others, if there are any.
Result<void> NodeOpening::enter(Enrolled enrolled) {
  is_founding_ = enrolled.founding;
  is_fresh_ = enrolled.fresh;
  node_.cluster = enrolled.cluster;
  node_.secrets = std::move(enrolled.secrets);
  node_.membership.record() = std::move(enrolled.membership);
  node_.self = node_of(node_.membership.record());
  node_.drives.set_node(node_.self);
  node_.drives.adopt(std::move(enrolled.drives));
  TRY_OK(format_replacements(node_, std::move(enrolled.replacements), getenv_));
  TRY_OK(format_dedicated_drives(node_, std::move(enrolled.additions), getenv_));
  if (node_.membership.record().certificate().empty()) return {};
  renew_own_certificate(node_);
  TRY_OK(node_.port.connect({node_.cluster, node_.self}, credentials_of(node_.membership.record())));
  node_.port.set_peers(node_.state());
  return {};
}

Result<void> NodeOpening::open_metadata(std::function<task<void>()> left_behind) {
  NodeMetadata::Options options{node_.config, node_.port, node_.drives,   node_.executor(), node_.readers.get_executor(),
                                node_.clock,  node_.rng,  node_.registry, node_.key};
  options.is_confirmed_by = [&base = node_](NodeId node) { return base.witnesses->is_confirmed_by(node); };
  options.left_behind = std::move(left_behind);
  node_.metadata = std::make_unique<NodeMetadata>(options);
  services_.at_stop(Phase::notice, [&base = node_] { base.metadata->begin_stop(); });
  TRY_OK(add_running("metadata", Phase::metadata, [&base = node_] { return base.metadata->stop(); }));
  const auto start = is_founding_ ? NodeMetadata::Start::found
                     : is_fresh_  ? NodeMetadata::Start::join
                                  : NodeMetadata::Start::restart;
  const Result<void> opened =
      node_.membership.record().metadata() ? node_.metadata->open_member(node_.self, node_.cluster, start) : Result<void>();
  if (!opened && opened.error().code == Errc::not_found && node_.state().nodes_size() > 1) {
    return opened.error().followed_by(
        fmt::format(". Bring back a metadata drive of this node. Otherwise give the node up (gabion admin node give-up {}), and "
                    "join it again with empty drives",
                    to_string(node_.self)));
  }
  TRY_OK(opened);
  node_.metadata->open_router(node_.self);
  if (node_.state().nodes_size() != 0) node_.metadata->follow({node_.state(), node_.membership.record().version()});
  return node_.membership.record().metadata() ? watch_for_fence() : Result<void>();
}

Result<void> NodeOpening::watch_for_fence() {
  const auto others = [&base = node_, known = node_.membership.other_nodes()] {
    std::vector<NodeId> members = base.metadata->members();
    std::erase(members, base.self);
    for (const NodeId node : known) {
      if (std::ranges::count(members, node) == 0) members.push_back(node);
    }
    return members;
  };
  const auto end = [disks = node_.drives.disks(), key = node_.key](NodeId told_by) {
    LOG(error, "serve", fmt::format("stopping: this node {}", kFencedSuffix), field("told_by", to_string(told_by)));
    if (auto known = read_membership(disks, key); known && *known) {
      (*known)->set_fenced(true);
      (void)write_membership(disks, key, **known);  // it logs its failures, and the next start asks again
    }
    std::_Exit(kExitConfig);
  };
  auto& watch = services_.make<FenceWatch>(FenceWatch::Options{node_.port, node_.clock, others, end}, node_.executor());
  return add_running("fence watch", Phase::leading, [&watch] { return watch.stop(); });
}

Result<void> NodeOpening::listen() {
  std::string address = node_.config.cluster_listen;
  if (address.empty()) {
    const auto* node = metadata::cluster::find_node(node_.state(), node_.self);
    if (node != nullptr) address = node->address();
  }
  TRY(const net::ListenAddress at, cluster_listen_address(address));
  auto listens = node_.port.listen(at);
  if (listens || listens.error().cause().error_number != EADDRNOTAVAIL) return listens;
  const Error& error = listens.error();
  return error.followed_by(". If this machine's address has changed, set cluster.listen to HOSTNAME:PORT");
}

Result<void> NodeOpening::with_quorum(const std::function<task<Result<void>>(Context)>& step, std::string what) {
  const auto once = [&step] { return step(Context{}); };
  return block_on(node_.executor(), retry_transient<void>(node_.clock, std::move(what), once));
}

Result<metadata::Metadata::VersionedClusterState> NodeOpening::wait_for_cluster() {
  for (TimePoint next_log = node_.clock.now();;) {
    Context ctx;
    if (node_.state().nodes_size() > 1) ctx.deadline = node_.clock.now() + kQuorumAttempt;
    auto current = block_on(node_.executor(), node_.cluster_metadata().cluster_state(ctx));
    if (current) {
      node_.metadata->follow(*current);
      return current;
    }
    if (current.error().code != Errc::unavailable && current.error().code != Errc::deadline) return current.error();
    renew_own_certificate(node_);  // the clock may have been set since
    const std::string why = why_no_quorum(node_, "the metadata");
    waiting_(why);
    if (node_.clock.now() >= next_log) {
      if (was_removed(node_)) return node_removed();
      LOG(warn, "serve", "waiting for the cluster metadata", field("reason", current.error().message), field("state", why));
      next_log = node_.clock.now() + kWaitInterval;
    }
    block_on(node_.executor(), node_.clock.sleep(kRetryPause));
  }
}

// Every node that starts does this, so it does not matter which of them are up, or where another one was interrupted.
Result<metadata::Metadata::VersionedClusterState> NodeOpening::migrate_metadata() {
  TRY(auto current, wait_for_cluster());
  if (current.state.level() >= metadata::kOldestServedLevel) return current;
  LOG(warn, "serve", "migrating the metadata; afterwards only release 0.6.0 or later can open it",
      field("from_level", current.state.level()), field("to_level", metadata::kOldestServedLevel));
  for (TimePoint next_log = node_.clock.now(); current.state.level() < metadata::kOldestServedLevel;) {
    const auto migrated = block_on(node_.executor(), metadata::cluster::migrate(node_.cluster_metadata(), Context{}));
    if (!migrated) {
      if (!is_transient(migrated.error().code)) return migrated.error().within("cannot migrate the metadata");
      const std::string why = why_no_quorum(node_, "every metadata group, to migrate it");
      waiting_(why);
      if (node_.clock.now() >= next_log) {
        LOG(warn, "serve", "waiting to migrate the metadata", field("reason", migrated.error().message), field("state", why));
        next_log = node_.clock.now() + kWaitInterval;
      }
      block_on(node_.executor(), node_.clock.sleep(kRetryPause));
    }
    TRY(current, wait_for_cluster());
  }
  LOG(info, "serve", "the metadata is migrated", field("level", current.state.level()));
  return current;
}

Result<void> NodeOpening::check_class(const metadata::ClusterState& state) const {
  const erasure::Profile stored{state.data_shards(), state.parity_shards()};
  if (node_.config.standard_class.empty()) return {};
  TRY(const erasure::Profile wanted, erasure::parse_profile(node_.config.standard_class));
  if (wanted == stored) return {};
  LOG(warn, "serve", "storage_class.standard applies only to a new cluster; see: gabion admin class set STANDARD K+M",
      field("setting", erasure::to_string(wanted)), field("in_use", erasure::to_string(stored)));
  return {};
}

// Where this node is and what it does, when the cluster knows something else.
Result<void> NodeOpening::tell_description(const metadata::ClusterState& state) {
  const auto* const known = metadata::cluster::find_node(state, node_.self);
  metadata::NodeInfo now = describe_node(node_.config);
  if (known == nullptr) return node_removed();
  if (node_.config.cluster_listen.empty()) now.set_address(known->address());  // as `gabion admin cluster init` said
  now.set_id(known->id());
  now.set_draining(known->draining());
  now.set_out(known->out());
  if (now.SerializeAsString() == known->SerializeAsString()) return {};
  return block_on(node_.executor(), describe_anew(node_.cluster_metadata(), std::move(now), node_.clock));
}

Result<void> NodeOpening::open_drives(const metadata::ClusterState& state) {
  std::set<DriveId> replacements, added;
  for (const auto& drive : node_.drives.all()) {
    if (std::ranges::count(node_.config.replace, drive->open.path) != 0)
      replacements.insert(drive->id());
    else if (is_fresh_ || (drive->open.metadata_only && lacks_complete_mark(drive->open)))
      added.insert(drive->id());
  }
  node_.drives.drop([&](const DriveId& id) {
    const bool is_new = replacements.contains(id) || added.contains(id);
    return metadata::cluster::find_drive(state, id) == nullptr && is_chunkserver(node_.config) && !is_new;
  });
  node_.drives.open_engines();
  node_.drives.log_shared_devices();
  node_.layout->serve_local_drives();
  std::map<DriveId, std::string> paths, devices;
  for (const auto& drive : node_.drives.all()) {
    if (metadata::cluster::find_drive(state, drive->id()) == nullptr) continue;
    paths[drive->id()] = drive->open.path;
    devices[drive->id()] = drive->open.location.device;
  }
  if (auto told = block_on(node_.executor(), announce_locations(node_.cluster_metadata(), state, node_.self, paths, devices));
      !told) {
    LOG(error, "serve", "cannot record the new paths of the drives; status shows the old ones until the next start",
        field("error", told.error().message));
  }
  if (added.empty() || !is_chunkserver(node_.config)) return {};
  std::vector<metadata::DriveInfo> drives;
  for (const auto& drive : node_.drives.all()) {
    if (drive->up && added.contains(drive->id())) drives.push_back(describe_drive(drive->open, node_.self));
  }
  TRY_OK(node_.layout->apply(state));
  const auto announce = [&]() -> task<Result<void>> {
    std::set<DriveId> down = co_await probe_down_drives(node_.layout->placement(), node_.clock);
    co_return co_await announce_drives(node_.cluster_metadata(), node_.self, drives, std::move(down), node_.clock);
  };
  return block_on(node_.executor(), retry_transient<void>(node_.clock, "add this node's drives", announce));
}

}  // namespace gabion::serve
