// Bringing the storage class and the ring in line with a cluster's nodes and drives: what every change of the layout ends with.
// Pure.
#pragma once

#include "metadata/cluster/layout.h"
#include "ring/goals.h"

namespace gabion::metadata::cluster {

// STANDARD follows the cluster: wider where the drives allow it, and narrower where a drain requires it, see narrowing.h. What
// has been lost makes it no narrower: there may be no room for that, and nobody has been asked.
enum class FollowClass { both_ways, wider_only };
// `tables` builds them even for the same drives, as their goals have changed. `always` also starts a job if nothing moves, and
// drops the tables that Facts::stored_codes shows to be unused.
enum class Rebuild { on_change, tables, always };
// Where places move, the old ring is kept and a job carries them over. `before` is the state without the change that `state` has.
Result<Change> with_ring(const ClusterState& before, ClusterState state, std::string summary, const Facts& facts,
                         FollowClass follow = FollowClass::wider_only, Rebuild rebuild = Rebuild::on_change);
// The same, with a ring that is no wider than the classes: nothing is stored any more that is.
Result<Change> with_narrow_ring(const ClusterState& before, ClusterState state, std::string summary, const Facts& facts);

erasure::Profile profile_of(const ClusterState& state);
void set_profile(ClusterState& state, erasure::Profile profile);
inline ring::Spread spread_of(erasure::Profile code) { return {code.data, code.total()}; }
// STANDARD first. Without a census, each table of the ring stands for the usual code of its width, or else for the one that
// has a third as parity.
std::vector<erasure::Profile> codes_in_use(const ClusterState& state, const ring::Ring& ring, const Facts& facts);
Result<ring::Ring> current_ring(const ClusterState& state);
// Whether the ring can be split into so many partitions.
Result<void> check_partitions(const ClusterState& state, std::uint32_t partitions);
// The drives as the ring is to have them. The node is the last level of their domain.
Result<std::vector<ring::Drive>> ring_drives(const ClusterState& state);
// Empty unless placement can gain from them: a node has several devices, and drives that share one.
ring::Devices ring_devices(const ClusterState& state);
// Newest first. conflict when too many are kept.
Result<void> keep_ring(ClusterState& state, const std::string& ring);
// The same places under a new epoch: whoever writes by an older one is told apart. The old ring is kept.
Result<void> renew_ring(ClusterState& state);
std::uint64_t share_of(std::uint64_t bytes, std::uint64_t part, std::uint64_t whole);

}  // namespace gabion::metadata::cluster
