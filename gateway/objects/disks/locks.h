// Where file locks are enforced: every command on a disk passes here. References must outlive the tasks.
#pragma once

#include "gateway/objects/rules/backend.h"

namespace gabion::gateway::objects {

// Commits a command that has the paths of the whole disk. What a lock forbids gets the outcome LOCKED, with the message in
// `detail`. Of several deletions, the others take place.
task<Result<metadata::CommandResult>> commit_unless_locked(const Backend& backend, const Call& call, metadata::Command command);

}  // namespace gabion::gateway::objects
