// A colleague's move of a folder can carry this computer's unsent files to where an ignore rule matches them. The tree forgets
// what is ignored, so the Store has their paths below the moved folder until they are uploaded or gone.
#pragma once

#include <vector>

#include "client/sync/engine/tree.h"

namespace gabion::sync {

// Of a local item: it is a new or edited file.
bool is_unsent_file(const Item& item);
// Before the local folder follows a move.
void note_carried_work(Tree& tree, Key folder);
// The ignored entries that are, or contain, such files.
std::vector<ItemPtr> ignored_work(const Tree& tree);
// For a tree that has all local changes.
void prune_carried_work(Tree& tree);

}  // namespace gabion::sync
