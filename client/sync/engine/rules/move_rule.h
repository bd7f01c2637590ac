// An item's path decides who can read it. So the user's move reaches the server before the work that they have done in the new
// place.
#pragma once

#include "client/sync/engine/tree/tree.h"

namespace gabion::sync {

// Whether the item's move on this computer is still to be made on the server.
bool pushes_move(const Item& item);
// Whether the user has put it into another folder, or renamed the folder, and that move is still to be made.
bool has_unsent_move(const Item& item);
// Whether the moves of both sides together would put the folder that the user has moved into itself.
bool closes_cycle(const Tree& tree, const Item& folder);
// Whether its move does that, or leads into a withheld folder.
bool is_move_blocked(const Tree& tree, const Item& item);
// Whether the user has moved the file, but the server's place for it wins. Then it replaces nothing.
bool is_overruled_move(const Tree& tree, const Item& file);

// Whether the local file's bytes, or a new folder, must wait for such a move.
bool upload_awaits_move(const Tree& tree, const Item& file);
// Likewise the item's own move.
bool move_awaits_move(const Tree& tree, const Item& item);

// A file that was moved over another becomes an edit of that. Its node may have the only copy of its bytes, so it stays until
// that edit is uploaded.
bool awaits_upload_of_bytes(const Tree& tree, const Item& file);

}  // namespace gabion::sync
