// Storage is everything of a node below the gateway's dialects: its own part in the cluster (local/), the tenants, the keys, the
// data path, its maintenance and the admin API. It composes them, and adds what runs to the node's services. open() blocks;
// everything else is called from one thread unless it says otherwise. What it is given outlives it.
#pragma once

#include "common/crypto/opaque_ids.h"
#include "gateway/data/block_store.h"
#include "maintenance/health/time_keeper.h"
#include "server/admin/front/administration.h"
#include "server/admin/health/lasting_alarms.h"
#include "server/cluster/cluster_duties.h"
#include "server/cluster/joining.h"
#include "server/local/conversion.h"
#include "server/rotation/master_key_rotation.h"
#include "server/local/drive_watch.h"
#include "server/local/key_copies.h"
#include "server/local/metadata_copies.h"
#include "server/local/node_opening.h"
#include "server/local/shard_checks.h"
#include "server/storage/node_events.h"
#include "server/storage/node_maintenance.h"
#include "server/storage/node_settings.h"
#include "server/storage/tenancy.h"

namespace gabion::serve {

class Storage {
 public:
  // `io` are the threads that serve requests, of clients and of other nodes.
  Storage(const Config& config, std::vector<Executor> io, SteeredClock& clock, Rng& rng, MetricsRegistry& registry,
          const Certificates& certificates)
      : node_{config, clock, rng, registry, std::move(io)}, certificates_(certificates) {}
  ~Storage() { node_.readers.join(); }

  // `key_place`: as enrol() has it. `waiting`: as NodeOpening has it; only the administration is open by then. Most services are
  // only added: parts of the admin API can be added until they start.
  Result<void> open(Services& services, const GetEnv& getenv, const std::shared_ptr<MasterKeyPlace>& key_place,
                    std::function<void(const std::string& reason)> waiting);

  const Config& config() const { return node_.config; }
  Clock& clock() const { return node_.clock; }
  Rng& rng() const { return node_.rng; }
  MetricsRegistry& registry() const { return node_.registry; }
  metadata::Metadata& metadata() { return node_.cluster_metadata(); }
  gateway::data::DataStore& data() { return *blocks_; }
  gateway::data::BlockStore& blocks() { return *blocks_; }  // the same, for background work that is paced
  NodeMaintenance& maintenance() { return *maintenance_; }
  gateway::data::KeyStore& keys() { return *keys_; }
  gateway::data::MemoryBudget& memory() { return *memory_; }
  std::vector<GrowingCache> growing_caches() const { return {node_.drives.index_cache(), node_.metadata->block_cache()}; }
  const char* failure() const { return drive_watch_.failure(); }
  const Secrets& secrets() const { return node_.secrets; }
  const NodeSettings::InForce& settings() const { return settings_->in_force(); }
  // Adds the service that tells the other nodes of changed settings, so it comes after all that may reject them.
  void share_settings();
  // The copy on this node's drives (notices/alarm_setup.h): before the start, and to replace it afterwards.
  const std::string& kept_alarm_settings() const { return node_.membership.record().alarm_settings(); }
  task<void> keep_alarm_settings(std::string copy);
  const OpaqueIds& version_ids() const { return version_ids_; }  // how clients see the ids of versions
  NodeId self() const { return node_.self; }
  const ClusterId& cluster() const { return node_.cluster; }
  std::map<std::string, std::string> drive_paths() const;  // of those that are up, by id. Before the start
  Tenancy& tenancy() { return *tenancy_; }
  gateway::audit::Trail* audit() const { return node_.audit ? &node_.audit->log() : nullptr; }  // nullptr: there is none
  gateway::http::Handler& administration() { return administration_->http(); }
  Executor reports_executor() { return node_.reports.executor(); }
  AdminAnswers& admin_api() { return administration_->api(); }
  ClusterControl& cluster_control() { return administration_->control(); }
  void add_admin_part(AdminPart& part) { admin_parts_.add(part); }
  const AskNode& ask_other_node() const { return administration_->ask_node(); }
  std::vector<NodeId> other_nodes() const { return node_.membership.other_nodes(); }  // only during open()
  void administer_disks(const gateway::objects::Layer& layer, const gateway::links::Links& links,
                        const gateway::iam::api::Backend& people) {
    administration_->serve_disks(layer, links, people);
  }
  erasure::Profile profile() const { return node_.layout->profile(); }
  std::size_t drives_up() const { return node_.layout->placement().view()->up_count(); }
  std::size_t drives_total() const { return node_.layout->placement().view()->ring->drives().size(); }
  // Whether the cluster had another node with this one's address at the start, as after a pod has lost its volume.
  bool succeeds_node() const { return succeeds_node_; }
  bool leads() const { return node_.metadata->leader() == self(); }
  // This node reaches a leader of the metadata, and enough drives work for reading everything.
  bool ready() const { return node_.metadata->leader() != NodeId{} && !duties_->is_cut_off() && drives_up() >= profile().data; }

 private:
  Result<void> open_cluster_services(bool is_fresh, const SecretKey& audit_key);
  Result<void> open_data_path(const metadata::ClusterState& state);
  void register_metrics();
  void add_data_services();
  void add_drive_services();
  void add_cluster_services(bool is_paused);
  task<Result<void>> queue_missing_shards(ShardChecks::Search search);
  task<void> follow_state(metadata::Metadata::VersionedClusterState current);
  task<void> keep_last_level();
  void hear(const metadata::Record& record);  // one of group 0 that is not an account

  // storage_admin.cc
  void open_rotation();
  task<Result<void>> keep_master_keys(std::vector<SecretKey> keys);
  Result<void> open_administration(const SecretKey& audit_key);
  void add_admin_services();
  task<Result<LocalDriveView>> find_drive(std::string path, ClusterControl::Drive what);
  // Lets others join this node. On the background executor.
  task<Result<void>> init(std::string listen);

  NodeBase node_;
  const Certificates& certificates_;
  Services* services_ = nullptr;
  const OpaqueIds version_ids_{SecretKey()};
  bool succeeds_node_ = false;
  bool opening_to_others_ = false;
  AdminParts admin_parts_;
  IoThread accounts_thread_{"accounts"};  // who follows the accounts must not wait for a drive
  KeyCopies key_copies_{node_};
  KeyKeeper key_keeper_{node_};
  std::optional<Conversion> conversion_;
  MetadataCopies metadata_copies_{node_};
  DriveWatch drive_watch_{node_, [this] {
                            if (node_.started) duties_->hand_drives_over();
                            maintenance_->wake_repair();
                          }};
  std::unique_ptr<gateway::data::TimeKeeper> time_keeper_;
  std::unique_ptr<NodeSettings> settings_;
  std::optional<LastingAlarms> alarms_;
  std::unique_ptr<ClusterDuties> duties_;
  std::unique_ptr<JoinService> join_service_;
  std::unique_ptr<Tenancy> tenancy_;
  std::unique_ptr<MasterKeyRotation> rotation_;
  std::unique_ptr<gateway::data::KeyStore> keys_;
  std::unique_ptr<Administration> administration_;
  std::unique_ptr<gateway::data::MemoryBudget> memory_;
  std::unique_ptr<gateway::data::BlockStore> blocks_;
  std::unique_ptr<NodeMaintenance> maintenance_;
  std::unique_ptr<NodeEvents> events_;
};

}  // namespace gabion::serve
