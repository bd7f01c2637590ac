// Zones and racks that are off as a whole. Marking one out would move its data into the others, so that the next such outage
// makes objects unreadable, and may fill them. The cluster therefore does it only if the rest can hold the data and meets the
// rule. Pure.
#pragma once

#include <map>
#include <set>

#include "metadata/cluster/layout.h"

namespace gabion::metadata::cluster {

// Says when nodes that are down are due to be marked out. Not thread-safe.
class AbsenceTimer {
 public:
  // `down`: for how long each node has been. Gives one node of each group that is marked out together: all of the widest domain
  // that is down as a whole, or else a single node. Nodes in a maintenance window stay. When a domain begins to return, its other
  // nodes get the whole time again.
  std::vector<NodeId> due(const ClusterState& state, const std::map<NodeId, Duration>& down, Duration out_after, TimePoint now);

 private:
  struct Absence {
    std::size_t group = 0;
    TimePoint since;
  };
  std::map<NodeId, Absence> absences_;
};

// Marks the group of `node` out, to be taken back when it returns. denied, with the reason: the cluster has to wait for them.
Result<Change> mark_absent_out(const ClusterState& state, NodeId node, const std::set<NodeId>& down, const Facts& facts);

}  // namespace gabion::metadata::cluster
