// An item's path decides who can read it. So nothing is sent into a folder, or a file, that the server has in another place than
// the one in which the user has put it. A move that cannot be made stays pending.
#pragma once

#include "client/sync/engine/tree.h"

namespace gabion::sync {

// Whether the item's move on this computer is still to be made on the server.
bool pushes_move(const Item& item);
// Whether the user has put it into another folder, or renamed the folder, and the server lacks that, or a restore has undone it.
bool has_unsent_move(const Item& item);
// Whether the server has also moved or renamed it.
bool is_move_contested(const Item& item);
// Whether the user and the server have both moved a folder above it.
bool is_in_contested_folder(const Tree& tree, const Item& item);
// Whether the server alone has moved it, out of a folder whose move by the user is unsent.
bool leaves_moved_folder(const Tree& tree, const Item& item);
// Whether the moves of both sides together would put the folder that the user has moved into itself.
bool closes_cycle(const Tree& tree, const Item& folder);
// Whether its move does that, or leads into a new folder that the server has refused.
bool is_move_blocked(const Tree& tree, const Item& item);
// Whether the user has moved the file, but the server's place for it wins. Then it replaces nothing.
bool is_overruled_move(const Tree& tree, const Item& file);

// Whether the local file's bytes, or a new folder, must wait for such a move.
bool upload_awaits_move(const Tree& tree, const Item& file);
// Likewise the item's own move.
bool move_awaits_move(const Tree& tree, const Item& item);

// Whether the local folder contains something that the server's does not.
bool has_unsent_contents(const Tree& tree, const Item& folder);

// Whether the folder's move would take along something that the user has removed from it, because someone else has changed that.
bool carries_removed_item(const Tree& tree, const Item& folder);
// Whether it is such an item. It is not merged until the user decides, as nothing would show the removal afterwards.
bool blocks_move(const Tree& tree, const Item& item);
// The user's decision: the folder goes where the server has it, or carries those items.
void allow_move(Tree& tree, const Item& item);

// Whether the server has it, or a folder above it, in another folder than this computer has seen.
bool has_unseen_parent(const Tree& tree, const Item& item);
// Whether the local entry is or was at or below a folder that has left the disk. Clearing that away deletes nothing on the
// server.
bool is_leftover(const Tree& tree, Key key);

// When a file that was moved over another becomes an edit of that. Its node may have the only copy of its bytes, so it stays
// until that edit is uploaded.
void note_moved_over(Tree& tree, const Item& file);
bool awaits_upload_of_bytes(const Tree& tree, const Item& file);

}  // namespace gabion::sync
