// Nodes and drives that are expected back: those in a maintenance window, and those that the cluster marked out by itself.
// Pure functions on the cluster's state.
#pragma once

#include "metadata/cluster/layout.h"

namespace gabion::metadata::cluster {

const MaintenanceWindow* find_window(const ClusterState& state, NodeId node);
// Replaces the node's window. `version` is that of `state`. The caller has checked that the node may stop.
Result<void> begin_window(ClusterState& state, std::uint64_t version, NodeId node, std::uint64_t seconds, WallMicros now_us);
void end_window(ClusterState& state, NodeId node);

// For what the cluster has just marked out. They ignore what an operator was draining.
void await_node(ClusterState& state, NodeId node);
void await_drive(ClusterState& state, const DriveId& drive);
bool is_awaited(const ClusterState& state, NodeId node);
bool is_awaited(const ClusterState& state, const DriveId& drive);
// An operator has given the node up.
void stop_awaiting(ClusterState& state, NodeId node);
// Drops the entries of what is back, replaced or removed. False: there were none.
bool drop_ended_absences(ClusterState& state);

}  // namespace gabion::metadata::cluster
