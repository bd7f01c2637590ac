// Upgrades a folder's database from the format of releases up to 0.4.
#pragma once

#include "client/sync/state/sqlite.h"
#include "client/sync/store.h"

namespace gabion::sync {

// Within the caller's transaction. `store` has the items of the same database.
void migrate_to_format_2(Sqlite& sqlite, Store& store);

}  // namespace gabion::sync
