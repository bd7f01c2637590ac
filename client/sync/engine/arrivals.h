// Arrivals has the entries that were new in any synced folder in the last hour. What then leaves another folder was moved to
// another disk rather than deleted, and the colleagues' computers are told so. Thread-safe.
#pragma once

#include <mutex>
#include <set>
#include <unordered_map>

#include "client/sync/engine/tree.h"

namespace gabion::sync {

class Arrivals {
 public:
  void note(const Tree& tree, const Entry& entry, TimePoint now);
  // While a folder is being read, its arrivals are incomplete.
  void set_reading(const Tree& tree, bool is_reading);
  bool is_another_reading(const Tree& tree) const;
  // For a missing entry. Records in the Store whether it has arrived in another folder.
  void judge_departure(Tree& tree, Key key, TimePoint now) const;

 private:
  struct Arrival {
    const Tree* tree = nullptr;  // only compared
    TimePoint at;
  };

  bool is_elsewhere(const Tree& tree, std::size_t print, TimePoint now) const;

  mutable std::mutex mutex_;
  std::unordered_map<std::size_t, Arrival> entries_;  // by fingerprint
  std::set<const Tree*> reading_;
  TimePoint latest_;
};

bool has_left_for_another_disk(const Tree& tree, Key key);

}  // namespace gabion::sync
