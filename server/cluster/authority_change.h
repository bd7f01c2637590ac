// Another authority for the cluster, without a moment in which two nodes do not believe each other. It goes in two steps, kept in
// the cluster's state (AuthorityChange in records.proto): all nodes come to trust the next authority, then it signs and all get
// certificates from it. Each node notes in the state that it has taken a step; the last one begins the next, so that a change
// waits for nodes that are away and goes on with them. Pure but for the clock and the randomness.
#pragma once

#include <string>

#include "common/clock.h"
#include "common/crypto/master_keys.h"
#include "common/rng.h"
#include "metadata/records.pb.h"
#include "server/cluster/membership.h"

namespace gabion::serve {

// Whose certificates count now: PEM, one after the other.
std::string trusted_authorities(const metadata::ClusterState& state);

// not_found: the node is alone. conflict: one is under way.
Result<void> begin_authority_change(metadata::ClusterState& state, const MasterKeys& master, Clock& clock, Rng& rng);

// Whether the node's credentials are those that the state wants it to have.
bool follows_authority(const Membership& membership, const metadata::ClusterState& state);

// Whether a node that has heard this state, and follows it, is to call take_step() with it.
bool has_step_to_take(const metadata::ClusterState& heard, NodeId self);
// `self` has done what `heard` asks for. already_exists: `state` has gone on since, or knows it.
Result<void> take_step(metadata::ClusterState& state, const metadata::ClusterState& heard, NodeId self);

}  // namespace gabion::serve
