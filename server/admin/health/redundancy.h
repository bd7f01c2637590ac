// What the cluster can lose right now. It follows from the profiles of the stored data, the rings that it may be placed by,
// pending repairs, the drives that are down and the metadata quorum. Every figure is a lower bound. Pure.
#pragma once

#include <span>
#include <string>

#include "ring/tolerance.h"
#include "server/admin/cluster_view.h"

namespace gabion::serve {

// Whether all stored blocks stay readable when these further nodes are down. It does not look at the metadata quorum. `unknown`
// means that the view cannot tell yet; Redundancy::unknown says why.
enum class Readable { yes, no, unknown };
Readable readable_without(const ClusterView& view, std::span<const NodeId> nodes);

// The positions of the pending repairs whose blocks the rings do not prove to be readable. A repair does not say by which ring
// its shards are missing, nor whether they were written to other drives, so only the drives can tell.
std::vector<std::size_t> doubtful_repairs(const ClusterView& view);

struct Redundancy {
  std::string unknown;  // why the figures below cannot be trusted; empty: they can
  // Of each of ClusterView::stored.codings, by the drives that are down. Pending repairs are not considered.
  std::vector<ring::Tolerance> codings;
  ring::Tolerance data;                  // of all blocks, pending repairs included
  ring::Tolerance metadata;              // of the quorum of every group
  std::vector<ring::Tolerance> repairs;  // of each of ClusterView::stored.repairs
  ring::Tolerance overall() const { return ring::weakest(data, metadata); }
};
Redundancy redundancy_of(const ClusterView& view);
// False if drives that are down, pending repairs or a metadata group may make an object unreadable now.
bool nothing_unreadable(const Redundancy& redundancy);

// The voters that count towards the quorum now.
std::vector<NodeId> working_voters(const ClusterView& view, const RaftGroupView& group);
// What the group's quorum survives while all its voters are up.
ring::Tolerance voters_tolerance(const ClusterView& view, const RaftGroupView& group);

using metadata::cluster::Levels;
std::string failures_text(const ring::Tolerance& tolerance, const Levels& levels);   // "1 zone, 2 nodes or 2 drives"
std::string tolerance_text(const ring::Tolerance& tolerance, const Levels& levels);  // "survives 1 node or 2 drives"
std::string coding_text(const CodingView& coding);                                   // "2+1", "2 copies"
// One sentence: "every object survives 1 node or 2 drives". It counts devices instead if it survives fewer of those.
std::string redundancy_text(const ClusterView& view, const Redundancy& redundancy);

}  // namespace gabion::serve
