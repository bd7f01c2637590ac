// FileKeys in an SQLite database. Each folder's thread opens the same file.
#pragma once

#include <memory>
#include <string>

#include "client/sync/file_keys.h"

namespace gabion::sync {

// The first commit reports a failure to open it. A damaged database is removed then.
std::unique_ptr<FileKeys> open_key_database(std::string path, std::string server, std::string folder);

}  // namespace gabion::sync
