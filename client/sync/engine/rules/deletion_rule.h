// A deletion covers what its author saw, where they saw it. The author saw the merge base, so the rule is the same for both
// directions: `keeping` is the side that still has the item. The server applies it to what the client has not read yet.
#pragma once

#include "client/sync/engine/tree/tree.h"

namespace gabion::sync {

// Whether that side has taken the item, with all below it, from where the other side saw it.
bool is_displaced(Side keeping, const Item& item);

// Whether that keeps the folder's files from the other side's deletions. A rename does so only if the folder itself is deleted.
bool is_filed(Side keeping, const Item& folder);

bool deletion_covers(const Tree& tree, Side keeping, const Item& item);

// Whether a new local entry in the item's place stands for it. A folder with other contents must not inherit its links and
// members.
bool continues(const Tree& tree, const Item& item, const Item& successor);

// Cancels the other side's deletions below a filed folder, and returns whether there were any. It must be called before the
// folder's merge base changes, as nothing shows the move afterwards.
// What the server has deleted already stays deleted, unless that is the folder itself, or all that the user has filed elsewhere.
bool spare_below(Tree& tree, Side keeping, Key folder);

// The same for a deleted git repository in which the keeping side has new objects, as those are useless without the rest.
// In a repository that stays, it spares the deleted objects.
bool spare_repository(Tree& tree, Side keeping, const ItemPtr& folder);

}  // namespace gabion::sync
