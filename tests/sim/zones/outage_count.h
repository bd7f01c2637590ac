// What a model cluster survives, found by counting shards and votes. It uses none of the product's functions for that.
#pragma once

#include "tests/sim/zones/cluster_model.h"

namespace gabion::sim::zones {

// A depth counts the names of a path: 1 is the widest level of cluster.domain, and the last depth is a node.
class OutageCount {
 public:
  explicit OutageCount(const ClusterModel& model);

  std::size_t node_depth() const { return node_depth_; }
  std::size_t rule_depth() const;  // by the manual's words
  // The nodes of each domain.
  std::vector<std::set<NodeId>> domains(std::size_t depth) const;
  std::size_t metadata_domains(std::size_t depth) const;

  // Also with small objects, which are stored as copies.
  bool is_readable(erasure::Profile code, const std::set<NodeId>& down) const;
  bool is_readable(const std::set<NodeId>& down) const;
  bool has_quorum(const std::set<NodeId>& down) const;
  // How many domains may fail together, whichever they are, before an object is unreadable.
  int data_failures(std::size_t depth) const;
  // The drives allow a placement with no more shards in a domain than the code's parity.
  bool could_survive(erasure::Profile code, std::size_t depth) const;

 private:
  std::vector<std::string> path(NodeId node, std::size_t depth) const;
  bool is_out(NodeId node) const;

  metadata::ClusterState state_;
  std::vector<erasure::Profile> stored_;
  std::map<metadata::GroupId, std::vector<metadata::raft::Member>> groups_;
  ring::Ring ring_;
  std::vector<NodeId> node_of_;  // by the ring's drive
  std::size_t node_depth_ = 1;
};

}  // namespace gabion::sim::zones
