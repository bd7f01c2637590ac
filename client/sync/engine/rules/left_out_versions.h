// Remembers the versions that a restore has left out, by path, so that they are recognized without a merge base: in a copy of the
// folder, or after an ignore rule has ended. The records are notes of the Store. For the engine's thread.
#pragma once

#include "client/sync/engine/tree/tree.h"

namespace gabion::sync {

void remember_left_out(Store& store, const std::string& path, const Remote& version);
// Before the change of a restore in place is applied. A synced file follows that change, so only other copies are concerned.
void remember_replaced(const Tree& tree, const std::string& id);
// Whether a file that seems new is such a version.
bool is_remembered_left_out(const Tree& tree, const Item& file);
// Once it is set aside or included, the user may bring it back in this copy of the folder. Returns whether it was remembered.
bool allow_left_out(Store& store, const std::string& path, const Local& file);

}  // namespace gabion::sync
