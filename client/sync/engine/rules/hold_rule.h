// Work waits only when it has no place to go: see Hold. These functions begin and end that. For the engine's thread.
#pragma once

#include "client/sync/engine/tree/tree.h"

namespace gabion::sync {

// Whether work in the entry is withheld once its node has left. A folder that does not download keeps its files for good, so
// a later version of one is a new file.
bool can_be_left_behind(const Item& item, Flow flow);

// Whether the user has been told, so that their moving it is a decision.
bool is_withheld(const Item& item);

// Makes the withheld work at and below an item the user's ordinary changes. That leaves Hold::unignored to the scanner.
void release_below(Tree& tree, Key top);

}  // namespace gabion::sync
