// The storage classes of a cluster: a name each, and the k+m that its new blocks have. STANDARD follows the cluster, or is as an
// operator set it; REDUCED_REDUNDANCY follows STANDARD unless an operator says otherwise; the others exist once an operator has
// defined them. Each manifest has its own k+m, and is re-encoded only when its class becomes safer
// (maintenance/rebalance/census.h). Pure.
//
// The ring has a table for the k+m of each class. None changes while the ring is becoming
// narrower (narrowing.h): conflict.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "metadata/cluster/layout.h"
#include "ring/tolerance.h"

namespace gabion::metadata::cluster {

// Those beside STANDARD.
std::map<std::string, erasure::Profile, std::less<>> classes_of(const ClusterState& state);
// On so many drives the blocks of any class are at the most.
unsigned widest_class(const ClusterState& state);
// denied: a class, which it names, has blocks on more drives than `drives`.
Result<void> check_classes(const ClusterState& state, std::size_t drives);

// Defines a class, or changes what its new blocks are. invalid: there can be none of the name.
Result<Change> set_class(ClusterState state, const std::string& name, erasure::Profile profile, const Facts& facts);
// nullopt: STANDARD follows the cluster.
Result<Change> set_standard(ClusterState state, std::optional<erasure::Profile> profile, const Facts& facts);
// What the cluster must survive (survival.h); nullopt: that follows the layout. The ring and an automatic STANDARD follow it.
Result<Change> set_rule(ClusterState state, std::optional<ring::Height> rule, const Facts& facts);
// Defines a remote class, or changes its options and ends its recall.
Result<void> set_tier(ClusterState& state, Tier tier);
// REDUCED_REDUNDANCY follows STANDARD again. Whether a class is in use is the caller's to know.
Result<Change> remove_class(ClusterState state, const std::string& name, const Facts& facts);

// Catches up on a widening that was held back for unconfirmed drives, or changes to a code that meets the rule. False: neither
// is due.
Result<bool> adapt_standard(ClusterState& state, const Facts& facts);

}  // namespace gabion::metadata::cluster
