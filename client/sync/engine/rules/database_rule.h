// A SQLite database and its journal are only valid together. Like the Tree, this belongs to the engine's thread.
#pragma once

#include "client/sync/engine/tree/op.h"
#include "client/sync/engine/tree/tree.h"

namespace gabion::sync {

// Replaces an operation that would take a database away from its journal, or put a journal beside another database.
Op keep_journal_with_database(const Tree& tree, Op op);

}  // namespace gabion::sync
