// Approvals tells the user's other computers which mass deletions the user has approved here, and applies those approved there.
// An approval is the sorted fingerprints of the nodes' ids. It allows each computer at most that many deletions, so it does not
// cover files that are restored and deleted again. If the server cannot pass it on, the user is asked.
#pragma once

#include <string>
#include <vector>

#include "client/sync/engine/guard/delete_guard.h"
#include "client/sync/feed.h"

namespace gabion::sync {

class Approvals {
 public:
  // `guard` is that of local deletions.
  Approvals(Store& store, Feed& feed, DeleteGuard& guard, const Clock& clock);

  // The user has approved the items on these queues.
  void add(const std::vector<Queue>& queues);
  // Returns whether the guard allows more than before.
  bool exchange();

 private:
  bool spend_all();
  bool apply();

  Store& store_;
  Feed& feed_;
  DeleteGuard& guard_;
  const Clock& clock_;
  std::string unsent_;
  TimePoint sends_at_;
  std::vector<std::string> received_;
  TimePoint asks_at_;
  bool failed_to_spend_ = false;
  std::uint64_t waiting_ = 0;  // when they were last applied
};

}  // namespace gabion::sync
