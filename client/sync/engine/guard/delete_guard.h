// DeleteGuard holds back mass deletions in one direction, and what looks like an old copy of the folder, until the user
// approves them. What git deletes does not count. Its state is kept in the Store.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "client/sync/engine/git/git_activity.h"

namespace gabion::sync {

class DeleteGuard {
 public:
  // `queue` has the items that are to be deleted.
  DeleteGuard(Store& store, GitActivity& git, const Clock& clock, Queue queue, std::uint64_t deletes_max);

  Queue queue() const { return queue_; }
  // Decides again, from the deletions of the last ten minutes and those that are waiting.
  void review();
  bool holds() const { return holds_; }
  void count_deletion(const Item& item);
  void count_revert(Key key);
  // Allows as many deletions as are waiting.
  void approve();
  // The deletions that are approved and not carried out yet.
  std::uint64_t approved() const { return approved_; }
  void allow(std::uint64_t deletions) { approved_ += deletions; }
  // Writes the state to the store.
  void save();

 private:
  bool is_mass(std::uint64_t waiting);
  bool looks_like_old_copy();

  Store& store_;
  const Clock& clock_;
  Queue queue_;
  std::uint64_t deletes_max_;
  Setting name_;
  std::string saved_;
  GitActivity& git_;
  std::uint64_t mass_size_ = 0;    // of the queue when it was last found to be a mass deletion
  std::uint64_t git_version_ = 0;  // at that time

  WallMicros since_ = 0;  // the first deletion of this period
  std::uint64_t done_ = 0;
  std::uint64_t approved_ = 0;
  bool holds_ = false;
  std::set<Key> reverted_;  // lately; not stored
  WallMicros reverted_at_ = 0;
};

}  // namespace gabion::sync
