// Asks the server before a command deletes what an on-demand folder has in its cache.
#pragma once

#include <string>

#include "client/sync/remote/server.h"
#include "client/sync/store.h"

namespace gabion::sync::mount {

// Fails, with a sentence for the user, unless the disk still has the files that the engine's store has seen there. Blocks.
Result<> confirm_disk(const Result<remote::Server>& server, const std::string& disk, Store& store, const Clock& clock);

}  // namespace gabion::sync::mount
