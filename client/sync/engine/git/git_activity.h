// GitActivity tells the deletions that git makes in its ordinary work from accidents. A deletion is git's only if the repository
// shows that git has made it and can undo it. Nothing is stored. For the engine's thread.
#pragma once

#include <map>

#include "client/sync/engine/git/git_repository.h"

namespace gabion::sync {

inline bool is_in_git_folder(std::string_view path) { return path.ends_with(".git") || path.find(".git/") != path.npos; }

class GitActivity {
 public:
  GitActivity(const Tree& tree, Files& files) : tree_(tree), files_(files) {}

  // For each folder that the scanner has listed.
  void note_listing(std::string_view path);
  // Grows whenever explains() may allow more.
  std::uint64_t version() const { return version_; }
  bool is_in_repository(const Item& deleted) const { return context_of(deleted).entry != nullptr; }
  bool explains(const Item& deleted);
  // At the end of each step, so that git can replace its packs.
  void close_files();

 private:
  // The nearest work tree, or repository's own folder, around a deleted item.
  struct Context {
    Key top = 0;
    ItemPtr entry = nullptr;  // for GitRepository
  };

  Context context_of(const Item& deleted) const;
  bool examine(const Item& deleted);

  const Tree& tree_;
  Files& files_;
  std::map<Key, GitRepository> repositories_;
  std::map<Key, std::string> explained_;  // with their digests, until a repository changes
  std::uint64_t version_ = 0;
};

}  // namespace gabion::sync
