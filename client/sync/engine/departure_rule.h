// Unsent work is never uploaded to a place that its file or folder has left by a move, as that place may have more readers. An
// entry that loses its node is created again only if the node is known to be still there, or to have been deleted there.
// Otherwise it gets Local::is_moved_away. Like the Tree, these functions belong to the engine's thread.
#pragma once

#include "client/sync/engine/planner.h"

namespace gabion::sync {

// Replaces an operation that would part a local entry from a node that has left its place. Every plan passes through here.
Op withhold_if_departed(const Tree& tree, Op op, Flow flow);

// When the server has moved a synced item to another folder. A new file in its place may be a save of it.
void note_departure(Tree& tree, Key key, WallMicros now);

// Saves an entry that has taken the name of one that has left. A synced file that the user has moved there may be the
// temporary file of a save, so its move is held.
void withhold_successor(Tree& tree, Item entry);
bool is_held_successor(const Tree& tree, const Item& item);
void release_successor(Tree& tree, const Item& item);

// When the feed marks the item as moved away, before it loses its node. The caller saves it.
void note_moved_away(Tree& tree, Item& item);

// Before an excluded node leaves its place. Unsent work at its path is a separate item, which would not learn of that.
void withhold_excluded_copy(Tree& tree, const Item& item);

// For an item that a listing lacks, which does not say why.
void note_unknown_fate(Item& item);

}  // namespace gabion::sync
