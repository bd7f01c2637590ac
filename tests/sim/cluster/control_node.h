// One node of a simulated cluster without data, which shows what the control traffic costs. Raft, heartbeats, routing, and the
// following of keys, accounts, quotas and expiry are the server's code.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "gateway/data/keys/keys.h"
#include "gateway/iam/directory.h"
#include "gateway/limits/readings.h"
#include "gateway/upkeep/expirer.h"
#include "metadata/cluster/agent.h"
#include "metadata/cluster/controller.h"
#include "metadata/remote/routed_metadata.h"
#include "tests/sim/cluster/replicas.h"
#include "tests/support/sim/sim_network.h"

namespace gabion::test {

struct Traffic {
  std::uint64_t messages = 0, bytes = 0;
};

// What the nodes share.
struct ControlWorld {
  // Counts a message with its frame. One that a node sends to itself does not count.
  void count(const std::string& kind, NodeId from, NodeId to, std::size_t bytes);

  sim::SimWorld world{1};
  sim::SimNetwork network{world};
  SecretKey master_key = SecretKey::random(world.rng());
  bool hints = true;
  metadata::ClusterState state;
  std::vector<std::unique_ptr<MemoryMetadata>> states;  // by the number of the group, as the next
  std::vector<SharedGroup> groups;
  std::set<metadata::GroupId> told_of_ring;
  std::map<std::string, Traffic> by_kind;
  std::map<NodeId, Traffic> by_node;  // sent and received
};

class ControlNode final : rpc::Handler, rpc::Peers, metadata::raft::Transport {
 public:
  ControlNode(ControlWorld& shared, NodeId self);
  ~ControlNode() override;

  // Raft and heartbeats.
  task<void> start();
  // Everything that follows the metadata. The tenant has a quota.
  void start_following(const std::string& tenant);
  task<void> stop_following();
  task<void> stop();

  metadata::Metadata& metadata() { return *routed_; }
  std::uint64_t objects_counted() const;  // for the tenant's quota

 private:
  class Line;

  task<Result<rpc::Reply>> handle(Context ctx, rpc::Peer peer, rpc::Method method, std::string header, Bytes payload) override;
  rpc::Channel* find(NodeId node) override;
  void send(NodeId to, metadata::GroupId group, std::string message) override;
  metadata::ClusterMetadata& way_to(metadata::GroupId group);
  task<metadata::cluster::Heartbeat> report();
  task<void> follow(metadata::Metadata::VersionedClusterState current);

  ControlWorld& shared_;
  const NodeId self_;
  ReplicaDrive drive_;
  Replicas replicas_;
  std::map<NodeId, std::unique_ptr<Line>> lines_;
  std::map<metadata::GroupId, std::unique_ptr<metadata::ClusterMetadata>> ways_;
  std::unique_ptr<metadata::RoutedMetadata> routed_;
  std::unique_ptr<metadata::cluster::Controller> controller_;
  std::unique_ptr<metadata::cluster::Agent> agent_;
  std::shared_ptr<gateway::limits::Subjects> subjects_;
  std::unique_ptr<gateway::data::KeyStore> keys_;
  std::unique_ptr<gateway::iam::Directory> accounts_;
  std::unique_ptr<gateway::limits::Readings> readings_;
  std::unique_ptr<gateway::upkeep::Expirer> expirer_;
};

}  // namespace gabion::test
