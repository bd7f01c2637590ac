// Orders the grant of a file lock against the commands of its disk. Gateways enforce the locks; a group only rejects a command
// whose gateway cannot have seen a lock near its paths. See docs/design/disks.md. Internal to the state machine.
#pragma once

#include <optional>

#include "metadata/state/apply.h"

namespace gabion::metadata::apply {

Result<CommandResult> fence_lock(Transaction& tx, const FenceLock& command);
// The refusal of a command whose Command.locks_seen is outdated.
Result<std::optional<CommandResult>> check_lock_fences(Transaction& tx, const Command& command);

}  // namespace gabion::metadata::apply
