// Scope keeps track of which part of the disk is synced: the subfolder, if there is one, with the ignore rules above it, and the
// excluded paths. Both stay with their nodes when those are renamed.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "client/sync/engine/tree/tree.h"
#include "client/sync/feed.h"

namespace gabion::sync {

class Scope {
 public:
  Scope(Tree& tree, Feed& feed);

  enum class Rules { same, edited, moved };  // moved: or taken away
  // For a tree that has all changes of the server. Fails if the subfolder is gone.
  Result<Rules> review();
  // Nothing may be planned while there are any.
  const std::map<std::string, std::string>& renamed_exclusions() const { return renamed_; }
  // The filter has their new paths.
  void accept_renames();
  // Empty for a whole disk, and before the first review.
  const std::string& subfolder() const { return subfolder_; }

 private:
  struct RuleFile {
    std::string path, revision;
    std::size_t folder_length = 0;  // in `path`, with the slash
    bool operator==(const RuleFile&) const = default;
  };

  void bind_exclusions();
  std::vector<RuleFile> find_outer_rules(const Item& top) const;
  Result<Rules> load_outer_rules();

  Tree& tree_;
  Feed& feed_;
  std::optional<std::uint64_t> reviewed_version_;
  std::map<std::string, std::string> nodes_;  // the ids of the excluded paths
  std::map<std::string, std::string> renamed_;
  std::string subfolder_;
  bool is_kept_ = false;  // the server was asked to keep the subfolder
  std::vector<RuleFile> rule_files_;
};

}  // namespace gabion::sync
