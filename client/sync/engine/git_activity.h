// GitActivity tells the deletions that git makes in its ordinary work from those of a person: git removes its own files when it
// packs them, and files of the work tree when they leave its index. What each index last had is kept in the Store.
#pragma once

#include <map>
#include <vector>

#include "client/sync/engine/tree.h"

namespace gabion::sync {

class GitActivity {
 public:
  GitActivity(const Tree& tree, Files& files, const Clock& clock) : tree_(tree), files_(files), clock_(clock) {}

  // For each folder that the scanner has listed.
  void read(const Item& folder, const std::string& path, const std::vector<Entry>& entries);
  // Grows whenever explains() may allow more.
  std::uint64_t version() const { return version_; }
  bool explains(const Item& deleted) const;
  // The ".git" of the nearest work tree around an item that one side has deleted; null if there is none.
  ItemPtr repository_of(const Item& deleted) const;

 private:
  using Hashes = std::vector<std::uint64_t>;  // of paths in the work tree, sorted
  struct Departures {
    Hashes paths;
    WallMicros at = 0;  // of the last ones
  };

  Result<Hashes> read_index(const Seen& file) const;
  void update(const std::string& setting, const Hashes& tracked, Departures& departed);
  bool is_packed(Side side, const Item& repository) const;

  const Tree& tree_;
  Files& files_;
  const Clock& clock_;
  std::map<Key, Departures> work_trees_;
  std::uint64_t version_ = 0;
};

}  // namespace gabion::sync
