// Flusher remembers what has been changed in the folder, and makes it durable. wrote() and forget() may be called from any
// thread.
#pragma once

#include <mutex>
#include <optional>
#include <string>
#include <unordered_set>

#include "client/sync/platform/linux/tree.h"

namespace gabion::sync {

class Flusher {
 public:
  explicit Flusher(const FolderAnchor& anchor) : anchor_(anchor) {}

  // The data of this file is not durable yet.
  void wrote(std::string path);
  void forget(const std::string& path);
  bool is_unflushed(const std::string& path);
  // The entries of this folder or the attributes of this file are not durable yet.
  void changed(std::string_view path) { changed_.emplace(path); }
  // A folder was moved, so the paths above may lead elsewhere.
  void paths_moved() { needs_everything_ = needs_everything_ || !changed_.empty(); }
  // The file system went away, perhaps with changes that were not durable.
  void unmounted();

  Result<> flush();

 private:
  using Paths = std::unordered_set<std::string>;
  Result<> flush_tree(const FolderTree& tree, const Paths& written, const Paths& changed) const;

  const FolderAnchor& anchor_;
  Paths changed_;
  bool needs_everything_ = true;  // at first, for earlier processes
  std::optional<Error> failure_;

  std::mutex mutex_;
  Paths written_;
};

}  // namespace gabion::sync
