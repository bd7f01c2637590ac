// Arrivals has the entries that were new in any synced folder in the last hour. What then leaves its folder was moved rather than
// deleted, and the colleagues' computers are told so. Thread-safe.
#pragma once

#include <mutex>
#include <set>
#include <unordered_map>

#include "client/sync/engine/tree.h"

namespace gabion::sync {

// What shows that a missing entry was moved. If that is certain, a new entry in its place does not continue it.
enum class Departure { none, likely, certain };

class Arrivals {
 public:
  // Before an engine uses the store. A synced folder gets a new one whenever its settings change.
  void identify(const Store& store, const std::string& folder_id);
  void note(const Tree& tree, Key folder, const Entry& entry, TimePoint now);
  // While a folder is being opened or read, its arrivals are incomplete. `reader` is only compared.
  void set_reading(const void* reader, bool is_reading);
  bool is_another_reading(const Tree& tree) const;
  // For an entry that has gone missing after `since`. Records the Departure of it and of all below it in the Store.
  void judge_departure(Tree& tree, const Item& top, TimePoint since, TimePoint now) const;

 private:
  struct Arrival {
    std::size_t owner = 0;
    Key folder = 0;
    TimePoint at;
  };

  bool is_elsewhere(const Tree& tree, std::size_t print, TimePoint since) const;
  bool has_twin(const Tree& tree, const Item& file, TimePoint since) const;
  bool has_namesake(const Tree& tree, const Item& file, TimePoint since) const;

  mutable std::mutex mutex_;
  std::unordered_map<std::size_t, Arrival> entries_;      // by fingerprint
  std::unordered_map<const Store*, std::size_t> owners_;  // the hash of its folder's id
  std::set<const void*> reading_;
  TimePoint latest_;
};

// It is set whenever the entry goes missing, and means nothing while the entry is there.
void set_departure(Tree& tree, const Item& item, Departure departure);
Departure departure_of(const Tree& tree, const Item& item);

}  // namespace gabion::sync
