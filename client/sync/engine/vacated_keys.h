// A program may save a document long after its name was vacated. So the Store remembers the named encryption keys of the files
// that have left their places in the last hour, in a fixed number of slots.
#pragma once

#include "client/sync/store.h"

namespace gabion::sync {

void note_vacated_key(Store& store, const Local& file, WallMicros now);
// Empty if there is none.
std::string vacated_key(Store& store, const Place& place, WallMicros now);

}  // namespace gabion::sync
