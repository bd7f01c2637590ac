// Storage is everything of a node below the gateway's dialects: its drives with their engines, its part in the metadata, its
// place in the cluster, the keys and the data path. It starts and stops Tenancy and NodeMaintenance, which have the other
// services. open() blocks; everything else is called from one thread unless it says otherwise. The configuration, the clock, the
// randomness and the registry outlive it.
#pragma once

#include <boost/asio/strand.hpp>
#include <boost/asio/thread_pool.hpp>
#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "common/crypto/opaque_ids.h"
#include "common/metrics.h"
#include "common/steered_clock.h"
#include "common/stop_flag.h"
#include "gateway/data/block_store.h"
#include "maintenance/health/time_keeper.h"
#include "metadata/level.h"
#include "server/admin/front/administration.h"
#include "server/admin/cluster/compact_api.h"
#include "server/admin/health/clock_api.h"
#include "server/admin/health/health_metric.h"
#include "server/admin/health/lasting_alarms.h"
#include "server/admin/keys/rotation_jobs.h"
#include "server/cluster/cluster_duties.h"
#include "server/cluster/cluster_layout.h"
#include "server/cluster/cluster_port.h"
#include "server/cluster/enrolment.h"
#include "server/cluster/fence_watch.h"
#include "server/cluster/joining.h"
#include "server/cluster/known_state.h"
#include "server/cluster/local_drives.h"
#include "server/cluster/mark_witnesses.h"
#include "server/cluster/node_metadata.h"
#include "server/cluster/run_marks.h"
#include "server/config/config.h"
#include "server/config/pool_sizes.h"
#include "server/config/threads.h"
#include "server/keys/master_key_rotation.h"
#include "server/storage/node_audit.h"
#include "server/storage/node_events.h"
#include "server/storage/node_maintenance.h"
#include "server/storage/node_settings.h"
#include "server/storage/tenancy.h"

namespace gabion::serve {

class Storage;

using GetEnv = std::function<const char*(const char*)>;
// Called again and again while a starting node has no quorum, with what it knows. Only the administration is open yet.
using QuorumWaiting = std::function<void(Storage&, const std::string& reason)>;

class Storage {
 public:
  // `io` are the threads that serve requests, of clients and of other nodes. `key_place`: as enrol() has it.
  static Result<std::unique_ptr<Storage>> open(const Config& config, const GetEnv& getenv,
                                               const std::shared_ptr<MasterKeyPlace>& key_place, std::vector<Executor> io,
                                               SteeredClock& clock, Rng& rng, MetricsRegistry& registry,
                                               QuorumWaiting waiting);
  ~Storage();

  // Background work: repair, collection, compaction, watching the drives. Returns once this node knows what time it is.
  void start();
  // Before the last requests are waited for.
  void begin_stop() { metadata_->begin_stop(); }
  // Ends background work, flushes and seals. No request may be under way.
  void stop();

  metadata::Metadata& metadata() { return metadata_->metadata(); }
  gateway::data::DataStore& data() { return *blocks_; }
  gateway::data::BlockStore& blocks() { return *blocks_; }  // the same, for background work that is paced
  NodeMaintenance& maintenance() { return *maintenance_; }
  gateway::data::KeyStore& keys() { return *keys_; }
  gateway::data::MemoryBudget& memory() { return *memory_; }
  std::vector<GrowingCache> growing_caches() const { return {drives_.index_cache(), metadata_->block_cache()}; }
  // Why only a restart can help (server/storage/liveness.h), or nullptr. Thread-safe.
  const char* failure() const { return failure_; }
  const Secrets& secrets() const { return secrets_; }
  const NodeSettings::InForce& settings() const { return settings_->in_force(); }
  // Tells the other nodes of changed settings, once the start has accepted them. After start().
  void share_settings() { block_on(background_.executor(), settings_->start()); }
  // The copy on this node's drives (notices/alarm_setup.h): before start(), and to replace it afterwards.
  const std::string& kept_alarm_settings() const { return membership_.alarm_settings(); }
  task<void> keep_alarm_settings(std::string copy);
  const OpaqueIds& version_ids() const { return version_ids_; }  // how clients see the ids of versions
  metadata::Level level() const { return level_; }  // the cluster's feature level, as far as this node knows. Thread-safe
  NodeId self() const { return self_; }
  const ClusterId& cluster() const { return cluster_; }
  std::map<std::string, std::string> drive_paths() const;  // of those that are up, by id. Before start()
  Tenancy& tenancy() { return *tenancy_; }
  gateway::audit::Trail* audit() { return audit_ ? &audit_->log() : nullptr; }  // nullptr: there is none
  gateway::http::Handler& administration() { return administration_->http(); }
  AdminAnswers& admin_api() { return administration_->api(); }
  ClusterControl& cluster_control() { return administration_->control(); }
  void add_admin_part(AdminPart& part) { admin_parts_.add(part); }
  const AskNode& ask_other_node() const { return administration_->ask_node(); }
  std::vector<NodeId> other_nodes() const;  // as the drives know them; only during open()
  void administer_disks(const gateway::objects::Layer& layer, const gateway::links::Links& links,
                        const gateway::iam::api::Backend& people) {
    administration_->serve_disks(layer, links, people);
  }
  erasure::Profile profile() const { return layout_->profile(); }
  std::size_t drives_up() const { return layout_->placement().view()->up_count(); }
  std::size_t drives_total() const { return layout_->placement().view()->ring->drives().size(); }
  // Whether the cluster had another node with this one's address at the start, as after a pod has lost its volume.
  bool succeeds_node() const { return succeeds_node_; }
  bool leads() const { return metadata_->leader() == self_; }
  // This node reaches a leader of the metadata, and enough drives work for reading everything.
  bool ready() const { return metadata_->leader() != NodeId{} && !duties_->is_cut_off() && drives_up() >= profile().data; }

 private:
  Storage(const Config& config, std::vector<Executor> io, SteeredClock& clock, Rng& rng, MetricsRegistry& registry);
  Result<void> open_all(const GetEnv& getenv, const std::shared_ptr<MasterKeyPlace>& key_place);
  Result<erasure::Profile> wanted_profile() const;
  Result<void> enter(Enrolled enrolled, const GetEnv& getenv);
  Result<void> open_metadata(bool founding, bool fresh);
  void watch_for_fence();
  Result<void> listen();
  Result<metadata::Metadata::VersionedClusterState> wait_for_cluster();
  bool was_removed();  // as another node says
  Result<void> check_class(const metadata::ClusterState& state) const;
  Result<void> open_drives(const metadata::ClusterState& state, bool fresh);
  Result<void> format_replacements(std::vector<OpenDrive> replacements, const GetEnv& getenv);
  // denied: drives that are absent or unwritable have, or may have, newer metadata.
  Result<void> check_absent_drives(const std::vector<OpenDrive>& unwritable);
  Result<void> choose_metadata_drives(const GetEnv& getenv);
  task<void> place_replacements();
  task<Result<void>> place_replacement(DriveId id, std::string path);
  // Which lost drive a new one at this path takes the place of.
  Result<metadata::DriveInfo> choose_lost(const metadata::ClusterState& state, const std::string& path) const;
  void renew();
  // Where this node is and what it does, when the cluster knows something else.
  Result<void> tell_description(const metadata::ClusterState& state);
  void mark_cluster_complete();
  void open_data_path();
  void register_metrics();

  Result<void> check_against_peers();
  Result<void> check_against_standby(NodeId other);
  std::string why_no_quorum();
  // Repeats the step while the metadata has no quorum. Blocks.
  Result<void> with_quorum(const std::function<task<Result<void>>(Context)>& step, std::string what);
  task<void> advance_mark();
  task<void> keep_marks();
  task<Result<void>> complete_drives();
  task<void> keep_drives_complete();
  task<void> wait_for_first_check();

  Result<void> open_administration();
  void add_admin_parts();
  task<Result<CompactApi::NodeState>> compact(bool start);
  void open_rotation();
  void hear(const metadata::Record& record);  // one of group 0 that is not an account
  // Where this node finds them at its next start. On the background executor.
  task<Result<void>> keep_master_keys(std::vector<SecretKey> keys);
  task<void> keep_key_copies();
  task<void> set_root(RootCredentials root);
  task<Result<void>> wrap_authority_anew(Context ctx);
  // Lets others join this node. already_exists: they may. On the background executor, as the next.
  task<Result<void>> init(std::string listen);
  task<Result<void>> open_to_others(std::string listen);
  task<Result<LocalDriveView>> local_drive(std::string path, ClusterControl::Drive what);
  task<Result<DriveId>> open_new_drive(OpenDrive drive, bool metadata);
  task<Result<void>> write_membership_up(Membership membership);
  // The newest state of the cluster, with which this node finds the others when it starts. A drive that hangs must not hold up
  // more than the task that writes it.
  task<void> keep_state(metadata::Metadata::VersionedClusterState current);

  task<void> keep_membership();
  // Notes in the cluster's state that this node has taken a step of a change of the authority.
  task<void> follow_authority();
  task<void> record_price_lists();
  task<void> watch();
  task<void> watch_time(bool jumped);
  task<void> watch_metadata_space();
  task<void> ask_failed_drives();

  // Sick drives (storage_drives.cc)
  task<void> monitor_drives();
  std::string final_problem(const LocalDrive& drive) const;
  task<void> follow_drive(LocalDrive& drive);
  task<void> let_lost_drives_go();
  task<void> note_if_away(LocalDrive& drive);
  void continue_index_rebuilds();
  task<void> rebuild_index(LocalDrive& drive);
  std::vector<DriveId> absent_drives() const;
  task<void> adopt_if_back(std::string path, std::map<std::string, std::uint64_t>& sizes);
  task<void> retry_absent_drives();
  // Copies of the metadata while the node runs (storage_metadata_drives.cc)
  bool lacks_log(const DriveId& drive) const;
  // Sets the copy policy. Returns a drive that should get a further copy, or nullptr.
  LocalDrive* plan_metadata_copies();
  // The same, after the drives have been told which of them lack the log.
  task<LocalDrive*> review_metadata_copies();
  task<Result<void>> add_metadata_drive(LocalDrive& drive);
  task<void> keep_metadata_copies();
  bool has_drive_quorum() const;
  // Drives for metadata only (storage_dedicated_drives.cc)
  Result<void> format_dedicated_drives(std::vector<OpenDrive> empty, const GetEnv& getenv);
  task<void> release_data_drives();
  task<Result<void>> release_data_drive(LocalDrive& drive, std::vector<LocalDrive*> keepers);

  const Config& config_;
  SteeredClock& clock_;
  Rng& rng_;
  MetricsRegistry& registry_;
  const std::size_t io_threads_;
  QuorumWaiting waiting_;  // during open()
  ClusterId cluster_;
  Secrets secrets_;
  const OpaqueIds version_ids_{SecretKey()};
  NodeId self_{};
  bool succeeds_node_ = false;
  Membership membership_;  // used on the background executor once start() was called, before by the thread that opens
  Event membership_changed_;
  bool opening_to_others_ = false;
  bool starts_paused_ = false;
  std::atomic<bool> started_{false};
  std::atomic<metadata::Level> level_{0};
  std::atomic<const char*> failure_{nullptr};

  AdminParts admin_parts_;
  Gate gate_, marking_;
  StopFlag stopping_;
  asio::thread_pool readers_{4};
  const Executor membership_writes_ = asio::make_strand(readers_.get_executor());
  const Executor key_writes_ = asio::make_strand(readers_.get_executor());
  IoThread background_{"background"};
  IoThread accounts_thread_{"accounts"};  // who follows the accounts must not wait for a drive
  IoThreads moving_{"moving", pool_sizes(config_).moving, kMovingNiceness};  // for repair, rebalance and scrub
  LocalDrives drives_;
  std::unique_ptr<NodeAudit> audit_;
  std::unique_ptr<ClusterPort> port_;
  std::unique_ptr<MarkWitnesses> witnesses_;
  std::unique_ptr<NodeMetadata> metadata_;
  std::unique_ptr<FenceWatch> fence_watch_;  // of a metadata member
  KnownState known_state_;
  std::unique_ptr<RunMarks> marks_;
  std::unique_ptr<gateway::data::TimeKeeper> time_keeper_;
  std::unique_ptr<NodeSettings> settings_;
  std::optional<ClockApi> clock_api_;
  std::optional<LastingAlarms> alarms_;
  std::optional<HealthMetric> health_metric_;
  std::optional<RotationJobs> rotation_jobs_;
  std::optional<CompactApi> compact_api_;
  std::unique_ptr<ClusterLayout> layout_;
  std::unique_ptr<ClusterDuties> duties_;
  std::unique_ptr<JoinService> join_service_;
  std::unique_ptr<Tenancy> tenancy_;
  std::unique_ptr<MasterKeyRotation> rotation_;
  std::unique_ptr<gateway::data::KeyStore> keys_;
  std::optional<gateway::audit::SigningKey> receipts_;
  std::unique_ptr<Administration> administration_;
  std::unique_ptr<gateway::data::MemoryBudget> memory_;
  std::unique_ptr<gateway::data::BlockStore> blocks_;
  std::unique_ptr<NodeMaintenance> maintenance_;
  std::unique_ptr<NodeEvents> events_;
};

}  // namespace gabion::serve
