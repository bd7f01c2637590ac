// Work waits only when it has no place to go: see Hold.  For the engine's thread.
#pragma once

#include "client/sync/engine/tree/tree.h"

namespace gabion::sync {

// Whether work in the entry is withheld once its node has left. A folder that does not download keeps its files for good, so
// a later version of one is a new file.
bool can_be_left_behind(const Item& item, Flow flow);

// Whether the user has been told, so that their moving it is a decision.
bool is_withheld(const Item& item);

// For a node without a local side. If it has the path and the merge base of a file that has moved away, that file has come back
// with a new id, and so have its folders. This computer's work then applies as if they had never left.
void reclaim_if_back(Tree& tree, const Item& node);

// Makes withheld work the user's ordinary change. That leaves Hold::unignored to the scanner.
void end_hold(Tree& tree, const Item& held);
// The same for an item and all below it.
void release_below(Tree& tree, Key top);

}  // namespace gabion::sync
