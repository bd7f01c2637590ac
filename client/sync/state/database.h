// The Store of a synced folder in an SQLite database. docs/design/sync.md has its format.
#pragma once

#include <memory>
#include <string>

#include "client/sync/store.h"

namespace gabion::sync {

// Creates the database if there is none. Errc::corrupt if the file is damaged, and Errc::invalid if a later release wrote it.
Result<std::unique_ptr<Store>> open_database(const std::string& path);

// Renames a damaged database, so that the next open_database() starts empty. The engine then merges and deletes nothing.
Result<> set_database_aside(const std::string& path);

}  // namespace gabion::sync
