// Failures remembers which items could not be synced, why, and when each is tried again. It is not stored.
#pragma once

#include <set>
#include <string>
#include <unordered_map>

#include "client/sync/engine/status.h"
#include "client/sync/engine/tree/tree.h"

namespace gabion::sync {

// Adds to a list for the user.
void add_problem(Problems& problems, const Tree& tree, const Item& item, std::string_view reason, Hold hold = Hold::none);

class Failures {
 public:
  explicit Failures(const Clock& clock) : clock_(clock) {}

  // A conflict with a local cause means that a program is using the file. For `forbidden`, see FinishedJob.
  enum class Cause { other, local, forbidden };
  void add(const Item& item, const Error& error, Cause cause = Cause::other);
  void remove(Key key) { entries_.erase(key); }
  void clear();

  struct Retry {
    TimePoint at;
    bool is_shown;  // a conflict is not at first, as it is part of syncing a folder that is in use
    std::string_view reason;
    bool is_forbidden;
    bool is_in_use;
    bool is_exhausted;
  };
  // Empty if the item has not failed, or has changed since.
  std::optional<Retry> find(const Item& item) const;

 private:
  struct Failure {
    const std::string* reason = nullptr;
    std::size_t state = 0;
    TimePoint retry_at;
    unsigned attempts = 0;
    bool is_conflict = false;
    bool is_exhausted = false;
    Cause cause = Cause::other;
  };

  const Clock& clock_;
  std::unordered_map<Key, Failure> entries_;
  std::set<std::string> reasons_;  // a million files can fail for the same one
};

}  // namespace gabion::sync
