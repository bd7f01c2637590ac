// A save may finish after its first step was synced as a rename or a deletion, when no item has the vacant name any more. So the
// Store remembers such names for a day, and a new file there is withheld once the old one has left: see departure_rule.h.
#pragma once

#include "client/sync/engine/tree.h"

namespace gabion::sync {

// Before the tree learns that the local file has a backup name.
void expect_late_save(Tree& tree, const Item& file, WallMicros now);

// Someone else has created the file on the server, or moved it there. A move by a computer that has not seen the rename arrives
// as a new node, so the old file is recognized by its name or content too.
void guard_late_saves_like(Tree& tree, const Item& file, WallMicros now);
// The file or folder leaves the folder in which the tree has its local entry.
void guard_late_saves_in(Tree& tree, Key leaving, WallMicros now);

}  // namespace gabion::sync
