// A cluster without processes: the product's own decisions about the ring, the code, the voters and health, with jobs and
// membership changes that complete at once. Objects are written all the time. Single-threaded.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "metadata/cluster/layout.h"
#include "metadata/metadata.h"
#include "metadata/raft/raft.h"
#include "server/admin/cluster_view.h"

namespace gabion::sim::zones {

struct Machine {
  std::vector<std::string> domain;
  bool metadata = true;
  unsigned drives = 1;
  double weight = 100;
};

class ClusterModel {
 public:
  explicit ClusterModel(const Machine& first);

  // Each returns false, and changes nothing, if the product rejects it.
  bool join(const Machine& machine);
  bool add_drive(NodeId node, double weight);
  bool retire(const std::vector<NodeId>& nodes);  // drains and removes them
  bool lose(NodeId node);                         // gives it up and removes it
  bool wait_out(const std::set<NodeId>& down);    // the cluster marks them out, if it does
  bool take_back(const std::set<NodeId>& nodes);
  bool rebalance();
  bool choose_automatic_code();

  // What health is made from.
  serve::ClusterView view() const;

  metadata::ClusterState state;
  std::vector<erasure::Profile> stored;  // the codes of all objects
  std::map<metadata::GroupId, std::vector<metadata::raft::Member>> groups;
  std::uint64_t moved = 0, minimum = 0;  // places, of all changes

 private:
  metadata::cluster::Facts facts() const;
  metadata::DriveInfo new_drive(double weight);
  bool apply(Result<metadata::cluster::Change> change);
  bool remove(const std::vector<NodeId>& nodes);
  void finish_jobs();
  void reencode();
  void settle_members();
  bool step_members(metadata::GroupId group);
  void split();

  std::map<metadata::GroupId, NodeId> leaders_;
  std::uint64_t last_drive_ = 0, members_index_ = 1;
};

}  // namespace gabion::sim::zones
