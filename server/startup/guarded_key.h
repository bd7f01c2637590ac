// Places of the master key that a finder of the drives has no use for: Vault, which wraps it, and operators, who give it by
// hand. A node that cannot have it is sealed until it can. Everything that is given outlives them.
#pragma once

#include "server/keys/master_key.h"
#include "server/keys/vault.h"
#include "server/startup/sealed.h"

namespace gabion::serve {

// The one that the configuration names, or else `plain`. Vault is asked on `executor`, and wraps the key that a node had
// in its `plain` place before.
Result<std::shared_ptr<MasterKeyPlace>> guarded_place(const Config& config, std::shared_ptr<MasterKeyPlace> plain, Seal& seal,
                                                      Executor executor, Clock& clock, MetricsRegistry& registry);

// For a command on a stopped node: from the environment or Vault, without waiting. Empty if neither has them.
Result<std::vector<SecretKey>> master_keys_for_command(const Config& config, const std::vector<Disk*>& drives);

}  // namespace gabion::serve
