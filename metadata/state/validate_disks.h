// What validate() and level_needed() know about disks. Pure.
#pragma once

#include "metadata/metadata.h"

namespace gabion::metadata {

// Refuses what a disk cannot store, and a disk's fields in a command for another bucket.
Result<void> validate_for_disks(const Command& command);
// Whether the command needs kLevelDisks. Those about an existing disk are not among them: below that level there is none.
bool needs_disks(const Command& command);

}  // namespace gabion::metadata
