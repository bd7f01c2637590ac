// KnownBases finds the merge bases that stay valid when a restored disk cannot place the client's cursor. A version that the disk
// has, also in a file's history, is no change of this computer. For the engine's thread; the tree has the disk's listing.
#pragma once

#include <set>

#include "client/sync/engine/tree/tree.h"
#include "client/sync/feed.h"

namespace gabion::sync {

class KnownBases {
 public:
  // Examines some more items. Returns whether all are done.
  Result<bool> advance(const Tree& tree, Feed& feed);
  bool contains(Key key) const { return known_.contains(key); }

 private:
  Key examined_ = 0;
  std::set<Key> known_;
};

}  // namespace gabion::sync
