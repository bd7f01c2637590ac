// One node of the simulated cluster: drives with the real engine on simulated disks, a gateway's data path with all its
// background work, the agent, and on the voters the metadata with the controller. Nodes speak over the simulated network only.
// A single voter uses the metadata directly. Several use Raft, and then all nodes also watch their links.
#pragma once

#include <memory>
#include <vector>

#include "chunkserver/remote_shard_store.h"
#include "chunkserver/shard_service.h"
#include "common/rpc/router.h"
#include "gateway/data/block_store.h"
#include "maintenance/garbage/collector.h"
#include "maintenance/garbage/orphans.h"
#include "maintenance/rebalance/rebalance.h"
#include "maintenance/rebalance/reencode.h"
#include "maintenance/repair/repair.h"
#include "maintenance/scrub/scrub.h"
#include "metadata/cluster/agent.h"
#include "metadata/cluster/controller.h"
#include "metadata/cluster/heartbeat_relay.h"
#include "metadata/cluster/link_watch.h"
#include "metadata/remote/cluster_metadata.h"
#include "metadata/remote/metadata_service.h"
#include "server/cluster/leader_spread.h"
#include "tests/sim/cluster/replicas.h"
#include "tests/support/sim/sim_drive.h"
#include "tests/support/sim/sim_network.h"

namespace gabion::test {

inline constexpr NodeId kMetadataNode{1};

// What a node keeps over its restarts, beside its drives for shards.
struct ClusterMachine {
  explicit ClusterMachine(sim::SimWorld& world) : processor(world), drive(world) {}
  sim::SimThread processor;
  ReplicaDrive drive;
};

// What the nodes share: the world, and the secrets and deliberate bugs of the run.
struct ClusterShared {
  ClusterShared(sim::SimWorld& w, sim::SimNetwork& n) : world(w), network(n), master_key(SecretKey::random(w.rng())) {}
  ClusterMachine& machine(NodeId node) { return machines.try_emplace(node, world).first->second; }
  SharedGroup& root() { return groups.front(); }

  sim::SimWorld& world;
  sim::SimNetwork& network;
  SecretKey master_key;
  std::vector<SharedGroup> groups{{.voters = {kMetadataNode}}};  // only group 0
  std::map<NodeId, ClusterMachine> machines;
  bool hides_waits = false;
  bool finish_early = false;
  bool recode_unfenced = false;
  Duration out_after = std::chrono::seconds(60);
  Duration grace = std::chrono::seconds(5);
};

class ClusterNode {
 public:
  ClusterNode(ClusterShared& shared, NodeId self);
  ~ClusterNode();

  NodeId self() const { return self_; }
  bool has_power() const { return has_power_; }
  bool leads() const { return has_power_ && controller_ && controller_->leads(); }
  std::vector<metadata::raft::GroupStatus> replicas() const;
  metadata::ClusterMetadata& metadata() { return *metadata_; }
  metadata::cluster::Controller& controller() { return *controller_; }
  gateway::data::BlockStore& store() { return *store_; }
  gateway::data::Repairer& repairer() { return *repairer_; }
  const gateway::data::Reencoder& reencoder() const { return *reencoder_; }
  gateway::data::Placement& placement() { return placement_; }
  std::vector<std::unique_ptr<sim::SimDrive>>& drives() { return drives_; }

  // A fresh drive, for the cluster's state.
  metadata::DriveInfo add_drive();
  metadata::NodeInfo info() const;
  void start();
  void stop() { shared_.world.run(end()); }
  // The power fails: what was not synced is lost as `how` says, and nobody hears of this node any more. Its drives are left, for
  // another life of the node.
  using Drives = std::vector<std::unique_ptr<sim::SimDrive>>;
  task<Drives> lose_power(sim::Crash how);
  void take_drives(Drives drives);
  // Whoever uses this node is inside.
  Gate& clients() { return clients_; }

 private:
  bool is_voter() const { return std::ranges::count(shared_.root().voters, self_) != 0; }
  bool uses_raft() const { return shared_.root().voters.size() > 1; }
  NodeId leader() const;
  void make_metadata();
  void make_replicas();
  void make_link_watch();
  task<rpc::ProbeResult> probe(NodeId node);
  task<void> end();
  task<metadata::cluster::Heartbeat> report();
  task<void> adopt(metadata::Metadata::VersionedClusterState current);
  task<void> ask_failed_drives();
  void hand_drives_over();
  void report_jobs(metadata::cluster::Heartbeat& heartbeat) const;
  void obey(const metadata::cluster::Orders& orders);
  chunkserver::ShardStore* store_of(const DriveId& drive, NodeId node);

  ClusterShared& shared_;
  const NodeId self_;
  ClusterMachine& machine_;
  std::vector<std::unique_ptr<sim::SimDrive>> drives_;
  chunkserver::RingEpochs epochs_;
  chunkserver::ShardService shards_{epochs_};
  rpc::Router router_;
  std::unique_ptr<metadata::ClusterMetadata> metadata_;
  std::unique_ptr<metadata::MetadataService> metadata_service_;
  std::unique_ptr<metadata::cluster::Controller> controller_;
  std::unique_ptr<Replicas> replicas_;
  std::unique_ptr<serve::LeaderSpread> spread_;
  std::unique_ptr<metadata::cluster::HeartbeatRelay> relay_;
  std::unique_ptr<metadata::cluster::LinkWatch> links_;
  std::map<DriveId, std::unique_ptr<chunkserver::RemoteShardStore>> remotes_;
  gateway::data::Placement placement_;
  std::unique_ptr<gateway::data::KeyStore> keys_;
  gateway::data::MemoryBudget memory_;
  std::unique_ptr<gateway::data::BlockStore> store_;
  std::unique_ptr<gateway::data::Repairer> repairer_;
  std::unique_ptr<gateway::data::Rebalancer> rebalancer_;
  std::unique_ptr<gateway::data::Reencoder> reencoder_;
  std::unique_ptr<gateway::data::Scrubber> scrubber_;
  std::unique_ptr<gateway::data::OrphanSweeper> sweeper_;
  std::unique_ptr<gateway::data::Collector> collector_;
  std::unique_ptr<metadata::cluster::Agent> agent_;
  Gate gate_;
  Gate clients_;
  bool running_ = false;
  bool has_power_ = true;
};

}  // namespace gabion::test
