// Decides when a node cannot recover by itself, so that /health/live fails and its supervisor restarts it. Problems that end
// without a restart, such as a missing quorum or an unreachable peer, affect only /health/ready.
#pragma once

#include "metadata/local/local_metadata.h"
#include "server/cluster/local_drives.h"
#include "server/config/config.h"

namespace gabion::serve {

// Each function returns the reason as a literal, or nullptr if the node is live.

// Lost drives and failed metadata copies are opened again only at startup. `member` is nullptr on a node without metadata. Call
// it on the executor that changes `drives`.
const char* storage_failure(const LocalDrives& drives, const metadata::LocalMetadata* member);

// A disk operation has waited for descriptors or kernel memory for longer than the drive timeout. Thread-safe.
const char* shortage_failure(const Config& config);

}  // namespace gabion::serve
