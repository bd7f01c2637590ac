// Tree makes one command's changes to a disk. It keeps the folders, the indexes and the change feed consistent with the rows:
// every live node has one live parent and one row in the node index, and every prefix of the feed is a valid tree.
// A transaction cannot roll back, so a command calls the checks first. Internal to the state machine.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "metadata/state/apply.h"
#include "metadata/state/tree_rows.h"

namespace gabion::metadata::apply {

using Refusal = std::optional<CommandResult>;

class Tree {
 public:
  // See DeleteObject.keeps_folder.
  Tree(Transaction& tx, const Step& step, BucketId bucket, bool keeps_folder = false)
      : tx_(tx), step_(step), bucket_(bucket), keeps_folder_(keeps_folder) {}

  // A walk is valid until something changes through another one.
  static Result<tree::Walk> walk(Transaction& tx, BucketId bucket, std::string_view path);

  // --- Checks. `current` is the first row at the path, if there is one. ---

  static Result<bool> is_at(Transaction& tx, const NodePlace& place);
  // Preconditions.if_node, .if_sequence and .if_parent.
  static Refusal check_nodes(const tree::Walk& walk, const std::optional<Version>& current, const Preconditions& conditions);
  // Whether something can become live at the path without a live file and a live folder sharing a name.
  Result<Refusal> check_names(const tree::Walk& walk, const std::string& path);
  // All checks for a new version of this node; an empty one is any.
  Result<Refusal> check_addition(const Predecessors& before, const std::string& path, const Preconditions& conditions,
                                 const std::string& node);

  // --- Changes. ---

  // As add_version() of flat buckets. Of `put`, only `new_folder` and `absorbs` count.
  Result<void> add_version(const Predecessors& before, const std::string& path, Version& version, const PutObject& put);
  // Stores a row of Imported.original, after check_place().
  Result<void> restore(const Predecessors& before, const std::string& path, Version& version);
  // Deletes a file, or an explicit or kept folder, and returns its delete marker.
  Result<Version> add_marker(const Predecessors& before, const std::string& path, const std::string& deletion);
  // As delete_version() of flat buckets.
  Result<void> delete_version(tree::Walk walk, const std::string& path, const StoredVersion& stored, std::optional<Version> next);
  // Changes a current version that the caller then writes.
  void set_mtime(const std::string& path, StoredVersion& stored, std::int64_t mtime_ns);
  Result<CommandResult> move(const MoveNode& command);
  // See ChangeVersion.keep_folder.
  Result<CommandResult> keep_folder(const std::string& path, const std::string& node);
  // A kept folder then ends with the last row below it, so that erasing all versions leaves the disk empty.
  void release_kept_folders() { releases_kept_ = true; }

 private:
  struct History;
  struct Moving;

  Result<std::optional<Version>> current_at(const std::string& key);
  Result<bool> is_live_at(const std::string& key);
  Result<std::string> free_node(const std::string& wanted);
  void take_sequence(Version& version);
  void write_row(const std::string& key, const Version& row);
  void set_aside(const std::string& key, Version version);
  void index(const std::string& key, Version& row);
  void unindex(const std::string& key, const Version& row);
  // Gives a row of keys::change_stamp() or keys::rename_stamp() a value that it has never had.
  void stamp(std::string row);
  void stamp_folders(const tree::Walk& walk, std::size_t depth);  // the root, and the first `depth` folders
  void write_entry(const JournalEntry& entry);
  // For a change of a node in the folder of the walk at `depth`.
  void write_change(JournalEntry entry, const tree::Walk& walk, std::size_t depth);
  void note_source(const MoveNode& command, const Moving& moving, JournalEntry& entry) const;
  void note_implied(const tree::Walk& walk, std::size_t depth, std::string_view path);

  bool is_kept(const DiskEntry& folder) const;
  bool keeps_child_times() const;  // DiskEntry.children_changed_us
  void note_child_change(DiskEntry& folder) const;
  // Makes every folder of the path live. The caller then adds a live child. `below`: the length of paths below the path.
  // A deleted folder gets its id back only if it is `restored`: share links to it must not reach unrelated files.
  Result<void> open_folders(tree::Walk& walk, const std::string& path, std::size_t below, bool restored = false);
  // The last folder of the walk has gained or lost a live or a stored child. Ends and removes the folders that this empties.
  Result<void> count_child(tree::Walk& walk, std::string_view path, int live, int stored, const Version& child);
  Result<void> make_explicit(tree::Walk::Folder& folder, const std::string& owner);
  // Replaces the first row of the path, and writes `entry` with the change of the node. Either row may be nullptr.
  Result<void> set_current(tree::Walk& walk, const std::string& path, const Version* old, Version* now, JournalEntry entry);

  Result<void> add_file(tree::Walk& walk, const std::string& path, const Version* old, Version& version);
  Result<void> absorb_file(tree::Walk& walk, const std::string& path, const Version& old, Version& version);
  Result<void> add_folder(tree::Walk& walk, const std::string& path, const Version* old, Version& version);
  Result<void> restore_folders(tree::Walk& walk, const std::string& path, const Imported& imported);
  Version folder_marker(const Version& old, const std::string& deletion) const;
  // A free name for the deleted folder at the path; empty if the paths below it would get too long.
  Result<std::string> name_aside(const tree::Walk& walk, const std::string& path, const Version& folder);
  void rename_aside(tree::Walk& walk, const Version& folder, const std::string& name);
  // Whether the row is of a folder that was deleted as one, so that a write at or below its path begins another folder.
  bool gives_way(const Version& row) const;
  // Renames the first such folder of the walk aside, and ends the walk before it. False if there is none.
  Result<bool> clear_way(tree::Walk& walk, const std::string& path);

  Result<Refusal> plan_move(const MoveNode& command, Moving& moving);
  Result<History> read_history(const std::string& key, const std::string& node, std::uint64_t newest = UINT64_MAX);
  void cover_staying(const std::string& key, History& history);
  void move_history(std::vector<Version>& versions, const std::string& from, const std::string& to, const std::string& node);
  Result<CommandResult> restore_buried(const MoveNode& command);
  void index_content(const std::string& key, Version& version);
  Result<void> open_target(const MoveNode& command, Moving& moving);
  void note_arrivals(const Moving& moving, Version& row) const;
  Result<Version> move_file(const MoveNode& command, Moving& moving);
  Result<Version> move_folder(const MoveNode& command, Moving& moving);
  Result<void> leave_source(const MoveNode& command, const Version& moved, bool keeps_rows);

  Transaction& tx_;
  const Step& step_;
  const BucketId bucket_;
  const bool keeps_folder_;
  bool releases_kept_ = false;
};

}  // namespace gabion::metadata::apply
