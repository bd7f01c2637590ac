// The key that signs the checkpoints of a node's audit log. It is made of the master key that the cluster had first, and kept
// on the drives, wrapped by the one of now: so a log can be verified as a whole when another master key has taken its place.
// Blocks.
#pragma once

#include <vector>

#include "common/crypto/master_keys.h"
#include "common/crypto/node_key.h"
#include "common/disk/disk.h"
#include "common/ids.h"

namespace gabion::serve {

inline constexpr const char* kAuditKeyFile = "audit.key";

// invalid: no master key opens it.
Result<SecretKey> load_audit_key(const std::vector<Disk*>& drives, const NodeKey& node_key, const MasterKeys& master,
                                 const ClusterId& cluster, Rng& rng);
// Wraps it by the first of these keys.
Result<void> wrap_audit_key_anew(const std::vector<Disk*>& drives, const NodeKey& node_key, const MasterKeys& master, Rng& rng);

}  // namespace gabion::serve
