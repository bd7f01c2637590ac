// What a node does to the cluster's state on its own behalf when it starts: makes the cluster, makes its drives known, puts a new
// drive in the place of a lost one, opens the cluster to others. Each may be repeated after an interruption.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "erasure/codec.h"
#include "metadata/cluster/edit_state.h"
#include "server/cluster/joining.h"
#include "server/cluster/local_drives.h"
#include "server/cluster/membership.h"
#include "server/config/config.h"

namespace gabion::serve {

metadata::DriveInfo describe_drive(const OpenDrive& drive, NodeId node);

// The state of a new cluster with this node and its drives; nothing when there is one already. The class is fixed when the
// configuration names it, else it follows the number of drives.
task<Result<void>> found_cluster(metadata::Metadata& metadata, const Config& config, ClusterId cluster, erasure::Profile profile,
                                 std::vector<metadata::DriveInfo> drives, Clock& clock);

// Those that the cluster does not know yet. They take data at once, and get their share of what there is. The drives in `down`
// do not count for widening the class.
task<Result<void>> announce_drives(metadata::Metadata& metadata, NodeId node, std::vector<metadata::DriveInfo> drives,
                                   std::set<DriveId> down, Clock& clock);

// Records where this node's drives are mounted now, and on which devices, if `state` says otherwise.
task<Result<void>> announce_locations(metadata::Metadata& metadata, metadata::ClusterState state, NodeId node,
                                      std::map<DriveId, std::string> paths, std::map<DriveId, std::string> devices);

// The node as its configuration describes it now. denied, with what to do: it cannot become that.
task<Result<void>> describe_anew(metadata::Metadata& metadata, metadata::NodeInfo now, Clock& clock);

// The cluster gets an authority unless it has one, and this node its address and a certificate of it, which are noted in
// `membership`; the caller keeps that.
task<Result<void>> open_to_others(metadata::Metadata& metadata, const Secrets& secrets, NodeId node, std::string address,
                                  Membership& membership, Clock& clock, Rng& rng);
// A new key and certificate, when the old one is due or the cluster's authorities are others.
Result<bool> renew_certificate(const metadata::ClusterState& state, const Secrets& secrets, Membership& membership, Clock& clock,
                               Rng& rng);

}  // namespace gabion::serve
