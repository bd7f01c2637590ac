// A program may save a document long after its name was vacated. So the Store remembers the named encryption keys of the files
// that have left their places in the last hour, in a fixed number of slots. For a day it also remembers the paths of those that
// went to another disk, and the places of what the server has moved to another folder.
#pragma once

#include "client/sync/engine/tree.h"

namespace gabion::sync {

void note_vacated_key(Store& store, const Local& file, WallMicros now);
// Empty if there is none.
std::string vacated_key(Store& store, const Place& place, WallMicros now);

void note_vacated_by_move(Store& store, const std::string& path, WallMicros now);
// The server has the item in another folder than its merge base.
void note_vacated_by_filing(Store& store, const Item& item, WallMicros now);
// Whether a new local file is where a file was that has left in either way, alone or with a folder.
bool was_vacated_by_move(const Tree& tree, const Item& file, WallMicros now);

}  // namespace gabion::sync
