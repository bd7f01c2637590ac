// Arrivals has the files that were new in any synced folder in the last hour. What then leaves another folder was moved to
// another disk rather than deleted, and the colleagues' computers are told so. Thread-safe.
#pragma once

#include <mutex>
#include <unordered_map>

#include "client/sync/engine/tree.h"

namespace gabion::sync {

class Arrivals {
 public:
  void note(const Tree& tree, const Entry& file, TimePoint now);
  // For a missing entry. Records in the Store whether all its files have arrived in other folders.
  void judge_departure(Tree& tree, Key key, TimePoint now) const;

 private:
  struct Arrival {
    const Tree* tree = nullptr;  // only compared
    TimePoint at;
  };

  bool is_elsewhere(const Tree& tree, const Item& file, TimePoint now) const;

  mutable std::mutex mutex_;
  std::unordered_map<std::size_t, Arrival> files_;  // by fingerprint
  TimePoint latest_;
};

bool has_left_for_another_disk(const Tree& tree, Key key);

}  // namespace gabion::sync
