// A copy of the drives has the keys of what was destroyed since, wrapped by the master key of then: it is of no use once that key
// has ended (Boneh and Lipton, "A Revocable Backup System", 1996). So the cluster remembers of each master key where any node has
// kept it, and when it was dropped (MasterKeyLife in serve.proto). Receipts say what follows from that, and no more. Pure.
#pragma once

#include <boost/json/object.hpp>

#include "common/clock.h"
#include "gateway/data/keys/key_records.pb.h"
#include "server/config/serve.pb.h"
#include "server/keys/master_key.h"

namespace gabion::serve {

// Where a node keeps the keys that have not ended. `current` is the name of the one that it wraps by.
void note_custody(MasterKeyChange& change, const std::string& current, std::uint32_t node, const MasterKeyPlace& place);
// The nodes have dropped all keys but the last one.
void note_end(MasterKeyChange& change, WallMicros now);
// No node needs a version of Vault's key before this one to start. conflict: that is not known now.
Result<std::uint32_t> oldest_needed(const MasterKeyChange& change);
// Vault has no versions of this key any more that are older than `oldest`.
void note_trimmed(MasterKeyChange& change, const std::string& vault_key, std::uint32_t oldest, WallMicros now);

// What a receipt says of copies of the drives from before the destruction: docs/operate/secure-deletion.md.
boost::json::object backups_json(const MasterKeyChange& change, const gateway::data::Destruction& what);

}  // namespace gabion::serve
