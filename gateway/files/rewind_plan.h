// RewindPlan turns the change feed since a moment into the steps that put a folder back to that moment. Each entry of the feed
// has the node's state before it, so the first entry of a node tells what it was then, and the last one what it is now. Pure; for
// one thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "metadata/records.pb.h"

namespace gabion::gateway::files {

class RewindPlan {
 public:
  enum class Time { then, now };
  enum class Action { restore, revert, move, remove };  // a revert may move too

  struct Step {
    const std::string* node = nullptr;  // valid while the plan lives
    Action action = Action::restore;
    bool is_folder = false;
    std::uint32_t depth = 0;
  };

  // In the order of the feed.
  void add_change(const metadata::JournalEntry& entry);
  // The folders that known nodes are or were in, and that are not known themselves.
  std::vector<std::string> missing_folders() const;
  // A folder as it is now. It was the same then, unless a later add_change() says otherwise.
  void add_unchanged(const metadata::NodeState& folder);
  std::size_t size() const { return nodes_.size(); }

  // --- Once no folder is missing. ---

  // For what was or is below the folder `scope`; empty: the root. In this order: files to remove; folders to put in place,
  // parents first, so that no move makes a cycle; files to put in place; folders to remove, children first.
  std::vector<Step> steps(const std::string& scope) const;
  // Absent if the node was not live.
  std::optional<metadata::NodeState> state(const std::string& node, Time time) const;
  std::string path(const std::string& node, Time time) const;
  // Whether the node is not where it was then, so that a step may move it out of the way.
  bool is_displaced(const std::string& node) const;

 private:
  // Encoded, which takes a third of the memory. Empty: the node was not live.
  struct Known {
    std::string then, now;
    bool changed = false;
  };
  struct Ancestry {
    std::uint32_t depth = 0;
    bool in_scope = false;
  };
  using Ancestries = std::unordered_map<std::string, Ancestry>;  // of folders, by node

  Ancestry ancestry(const std::string& folder, Time time, const std::string& scope, Ancestries& known) const;

  std::unordered_map<std::string, Known> nodes_;
};

}  // namespace gabion::gateway::files
