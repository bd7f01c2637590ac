// Finds the node key at a start, or makes it for new drives. Functions block.
#pragma once

#include <functional>
#include <vector>

#include "common/crypto/node_key.h"
#include "server/cluster/drives.h"
#include "server/cluster/key_plan.h"

namespace gabion::serve {

// Called only if the drives, the host key and a recovery code do not open the node key. It may wait for an operator.
using LoadMasterKeys = std::function<Result<std::vector<SecretKey>>(const std::vector<Disk*>& drives)>;

// Sets `key`, unless nothing on the drives is encrypted.
Result<void> open_node_key(const NodeKey& key, const Config& config, const DriveSet& set,
                           const std::function<const char*(const char*)>& getenv, const LoadMasterKeys& master_keys, Rng& rng);

// For drives that hold nothing yet. `facts` has what the cluster says. `master_keys` may be empty while they are on the drives.
Result<void> create_node_key(const NodeKey& key, const Config& config, const std::vector<OpenDrive>& drives, KeyFacts facts,
                             std::vector<SecretKey> master_keys, NodeId node, Rng& rng);

}  // namespace gabion::serve
