// Keeps a folder from going back to a server that a recovery has replaced. Each recovery gives a disk a new restore id, and the
// Store remembers the present one and all that came before it. For the engine's thread.
#pragma once

#include "client/sync/feed.h"
#include "client/sync/store.h"

namespace gabion::sync {

// Reads a page of the listing, and records its restore id. Fails if the disk is one that was replaced.
Result<ListingPage> list_present_disk(Store& store, Feed& feed, const std::string& page);
// For a foreign cursor, before anything is changed. Fails likewise, and for another restore that knows nothing of the cursor.
Result<> check_successor(Store& store, Feed& feed, bool has_restore_point);

}  // namespace gabion::sync
