// The old versions of a disk's files give way to a write that a quota would refuse. docs/operate/disks.md has the rules.
#pragma once

#include "gateway/limits/limiter.h"
#include "gateway/objects/rules/backend.h"

namespace gabion::gateway::objects {

// Erases old versions in Call::bucket, and none unless that makes enough room. Returns whether there may be room now. The disk's
// retention allows this, so the caller needs no right for it. References must outlive the task.
task<bool> erase_old_versions(const Backend& backend, const Call& call, limits::Shortage shortage);
// Returns the same, but erases nothing.
task<bool> could_erase_old_versions(const Backend& backend, const Call& call, limits::Shortage shortage);

}  // namespace gabion::gateway::objects
