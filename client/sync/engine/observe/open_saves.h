// A save by rename is *open* while the old file lies under a backup name and its own name is vacant. OpenSaves hides that step
// from the tree, and holds every operation on the file, so the finished save is merged as if no sync had come in between.
// After a few seconds the step counts as a plain rename. Nothing is stored. For the engine's thread.
#pragma once

#include <map>
#include <string>
#include <vector>
#include "client/sync/engine/tree/op.h"
#include "client/sync/engine/tree/tree.h"

namespace gabion::sync {

class OpenSaves {
 public:
  OpenSaves(const Tree& tree, const Clock& clock) : tree_(tree), clock_(clock) {}

  // Takes the open saves out of the differences between the tree and a folder's entries, which are sorted by name. Returns
  // whether the folder has any, and so must be read again.
  bool hide(Key folder, const std::vector<Entry>& entries, std::vector<Key>& left, std::vector<const Entry*>& arrived);
  // After a round, with the folders that are to be read again.
  void keep_only(const std::set<Key>& folders) {
    std::erase_if(saves_, [&](const auto& each) { return !folders.contains(each.first); });
  }

  // Whether the operation involves a file that is being saved, or would change its path.
  bool holds(const Item& planned, const Op& op) const;

 private:
  bool is_hidden(const Item& item) const;

  const Tree& tree_;
  const Clock& clock_;
  std::map<Key, std::map<std::string, TimePoint>> saves_;  // since when, by folder and name
};

}  // namespace gabion::sync
