// The parts of a heartbeat that compare a node's metadata drives with its settings and with the cluster's state.
// Call these on the executor that watches the drives.
#pragma once

#include "metadata/cluster/heartbeat.pb.h"
#include "metadata/local/local_metadata.h"
#include "server/cluster/local_drives.h"

namespace gabion::serve {

// What the cluster's state says about one node.
struct ExpectedDrives {
  std::vector<metadata::DriveInfo> drives;  // that are not out; none if the node stores no shards
  std::size_t copies = 0;
};
ExpectedDrives expected_drives(const metadata::ClusterState& state, NodeId node);

metadata::cluster::CopyCheckReport copy_check_report(NodeId node, const metadata::LocalMetadata& member,
                                                     const ExpectedDrives& expected, const LocalDrives& drives);

// The paths in `metadata.drives` that hold no copy, except those that the cluster reports as drives that are down.
std::vector<std::string> unused_metadata_drives(const Config& config, const ExpectedDrives& expected, const LocalDrives& drives);

}  // namespace gabion::serve
