// LostChanges watches over the changes that the server has lost, until they are sent again. That can take days, and a restore or
// rewind meanwhile leaves them out like one that came before. Its records are notes of the Store. For the engine's thread.
#pragma once

#include <string>
#include <vector>

#include "client/sync/engine/tree/tree.h"
#include "client/sync/feed.h"

namespace gabion::sync {

class LostChanges {
 public:
  LostChanges(Tree& tree, Feed& feed);

  // `cursor` has seen them.
  void begin(const std::string& cursor);
  void add(const Synced& version);
  bool are_pending() const { return !cursor_.empty(); }
  // Before a page of the feed is applied.
  Result<> review(const FeedPage& page);
  // While the folder is at rest.
  void end_if_sent();

 private:
  std::vector<ItemPtr> unsent() const;
  // Of the file's lost version; empty if it has none to send.
  std::string lost_digest(const Item& item) const;

  Tree& tree_;
  Feed& feed_;
  std::string cursor_;
  std::vector<std::string> reviewed_;  // the prefixes that were last left out
};

}  // namespace gabion::sync
