// A deletion covers what its author saw, where they saw it. The author saw the merge base, so the rule is the same for both
// directions: `keeping` is the side that still has the item. The server applies it to what the client has not read yet.
#pragma once

#include "client/sync/engine/tree.h"

namespace gabion::sync {

// Whether the file's bytes differ from those of its merge base, or may.
bool is_edited(Side side, const Item& item);

// Whether that side has taken the item, with all below it, from where the other side saw it.
bool is_displaced(Side keeping, const Item& item);

// Before a file that has left by a move loses its node. If the server had replaced its bytes, this computer's are not the ones
// that have left, and a move by the user keeps them. The caller saves it.
void note_departing_version(Item& file);

bool deletion_covers(const Tree& tree, Side keeping, const Item& item);

// Whether the server has moved or renamed the item, or a folder above it, and this computer has not followed. Replacing a file
// deletes it, so another file at its local path must then leave it alone.
bool is_filed_away(const Tree& tree, const Item& item);
bool is_in_synced_repository(const Tree& tree, const Item& item);
// Whether one git repository contains both the server's place of the item and that of its merge base.
bool is_moved_within_repository(const Tree& tree, const Item& item);
// Whether a new local entry in the item's place stands for it. A folder with other contents must not inherit its links and
// members.
bool continues(const Tree& tree, const Item& item, const Item& successor);
// Whether the local file has only taken the name of one that is filed away, and so must not replace it.
bool is_unrelated_successor(const Tree& tree, const Item& file);
// When the server has moved a synced item. What this computer adds to a folder afterwards was not filed away with it.
void note_filing(Tree& tree, Key key);

// Cancels the other side's deletions below a displaced folder, and returns whether there were any. It must be called before the
// folder's merge base changes, as nothing shows the move afterwards.
// What the server has deleted already stays deleted, unless that is the folder itself, or all that the user has filed elsewhere.
bool spare_below(Tree& tree, Side keeping, Key folder);

// The same for a deleted git repository in which the keeping side has new objects, as those are useless without the rest.
// In a repository that stays, it spares the deleted objects.
bool spare_repository(Tree& tree, Side keeping, const ItemPtr& folder);

}  // namespace gabion::sync
