// GitRepository says which deleted files a git repository can give back. It reads the files on this computer, except those that
// the server has deleted. It is valid for one step of the engine.
#pragma once

#include <set>

#include "client/sync/engine/git/git_objects.h"
#include "client/sync/engine/tree/tree.h"

namespace gabion::sync {

class GitRepository {
 public:
  // `entry` is a repository's own folder, or a file ".git" that names one.
  GitRepository(const Tree& tree, Files& files, const ItemPtr& entry);
  GitRepository(const GitRepository&) = delete;
  GitRepository& operator=(const GitRepository&) = delete;

  // For a path in the repository's own folder: whether the loose object or reference is also in a pack.
  bool has_packed(const std::string& path, Kind kind);

  // For a path in the work tree: whether HEAD has it.
  bool tracks(const std::string& path, Kind kind);
  // Whether it last left HEAD through a command that updates the work tree, such as a switch, a merge or a rebase.
  bool has_removed(const std::string& path, Kind kind);
  // Whether a commit at which HEAD has recently been has a file with this SHA-256 there.
  bool has_committed(const std::string& path, const std::string& digest);

 private:
  struct HeadMove {
    std::string from, to;
    bool is_commit = false;
  };

  ItemPtr find(ItemPtr folder, std::string_view path) const;
  GitFile open(const ItemPtr& file) const;
  ItemPtr follow_link(const ItemPtr& file) const;
  std::vector<std::string> list_packs() const;
  void read_reflog();

  const Tree& tree_;
  Files& files_;
  ItemPtr folder_;  // null if it is not synced
  ItemPtr object_folder_;
  GitObjects objects_;
  std::vector<HeadMove> moves_;  // the newest first
  std::optional<std::set<std::string>> packed_references_;
};

}  // namespace gabion::sync
