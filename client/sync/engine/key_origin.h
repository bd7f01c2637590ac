// A new file that continues another one gets that file's named encryption key. The client only says which file that is.
#pragma once

#include "client/sync/engine/tree.h"

namespace gabion::sync {

// The path in the disk at which the server has a file, or has deleted it; empty if that is unknown.
std::string last_disk_path(const Tree& tree, const Item& file);

// That of the file whose conflict copy, backup or successor the new file is; empty if there is none.
std::string key_origin(const Tree& tree, const Item& created);

}  // namespace gabion::sync
