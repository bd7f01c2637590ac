// GitActivity tells the deletions that git makes in its ordinary work from those of a person: git removes its own files when it
// packs them, and files of the work tree when it checks out another commit. Nothing is stored.
#pragma once

#include <map>

#include "client/sync/engine/tree.h"

namespace gabion::sync {

class GitActivity {
 public:
  GitActivity(const Tree& tree, const Clock& clock, Side deleting) : tree_(tree), clock_(clock), deleting_(deleting) {}

  // Begins a checkout if the item is a repository's HEAD that the deleting side has changed. Returns whether it is a new one.
  bool note(const Item& item);
  // For when no deletion is left or expected.
  void end_checkouts();
  bool explains(const Item& deleted) const;

 private:
  // The ".git" in a folder, if the deleting side has it with its HEAD.
  ItemPtr repository_in(Key folder) const;
  bool has_packs(const Item& repository) const;

  const Tree& tree_;
  const Clock& clock_;
  const Side deleting_;
  std::map<Key, TimePoint> checkouts_;  // by the key of ".git", with when they were last noted
};

}  // namespace gabion::sync
