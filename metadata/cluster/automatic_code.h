// The code of STANDARD while it follows the cluster. Pure.
//
// The best code for a layout is the widest usual one that meets the rule (survival.h), and that leaves enough drives for a
// rebuild after the loss of a node. The cluster changes to it by itself only if new blocks then survive whatever they survive
// now.
#pragma once

#include "metadata/cluster/layout.h"

namespace gabion::metadata::cluster {

erasure::Profile best_code(const ClusterState& state);
// The present code, or a wider one that is due. Unconfirmed drives and fenced nodes do not count.
erasure::Profile widened_code(const ClusterState& state, const Facts& facts);
// The present code, or a narrower one that meets the rule where the present one cannot. It has as much parity, and the stored
// data fits. Drives that are out are no reason for it: there may be no room, and they may return.
erasure::Profile code_for_rule(const ClusterState& state, const Facts& facts);
// For a state with an operator's drain: the present code, or the best one if the remaining drives require that.
erasure::Profile code_for_drain(const ClusterState& state);
// For an operator who asks for the automatic code, or changes the rule.
erasure::Profile chosen_code(const ClusterState& state, const Facts& facts);

// Whether so much data, by Facts::stored_bytes of the present code, fits with `code` on the drives that take data.
bool would_fit(const ClusterState& state, erasure::Profile code, const Facts& facts);

}  // namespace gabion::metadata::cluster
