// How a node gets and keeps the certificate of its cluster port: renewal, and its steps in a change of the cluster's authority.
// For the background executor.
#pragma once

#include "server/local/node_base.h"

namespace gabion::serve {

// Lets others join this node. already_exists: they may.
task<Result<void>> open_to_others(NodeBase& node, std::string listen);
// If it is due. Logs its failures. Also for the main thread before the start.
void renew_own_certificate(NodeBase& node);
// Notes in the cluster's state that this node has taken a step of a change of the authority.
task<Result<void>> follow_authority(NodeBase& node);
// After a change of the master key. Thread-safe.
task<Result<void>> rewrap_authority(NodeBase& node, Context ctx);

}  // namespace gabion::serve
