// What must hold of a disk after every command, checked against its stored rows without the code that maintains them.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "metadata/state/keys.h"
#include "metadata/state/tree_reads.h"
#include "metadata/state/tree_rows.h"
#include "tests/unit/metadata/group_machine.h"

namespace gabion::metadata::test {

using RowMap = std::map<std::string, std::string>;

// By what follows the prefix.
inline RowMap rows_below(const KvStore& store, Table table, const std::string& prefix) {
  RowMap out;
  const auto rows = store.iterate(table, keys::successor(prefix));
  for (rows->seek(prefix); rows->valid(); rows->next()) out.emplace(rows->key().substr(prefix.size()), rows->value());
  return out;
}

inline TreeRequest tree_read(BucketId disk, TreeRead read, const std::string& path = {}) {
  TreeRequest request;
  request.set_bucket(disk);
  request.set_read(read);
  request.set_path(path);
  request.set_limit(1000);
  return request;
}

inline std::vector<TreeEntry> all_entries(const GroupMachine& group, TreeRequest request) {
  std::vector<TreeEntry> out;
  for (request.set_limit(3);;) {
    const TreePage page = reads::tree(group.state(), request, ReadMode::wait).value();
    out.insert(out.end(), page.entries().begin(), page.entries().end());
    if (!page.has_next()) return out;
    *request.mutable_after() = page.next();
  }
}

// The versions of each stored key, the newest first.
using StoredTree = std::map<std::string, std::vector<Version>>;

inline StoredTree stored_tree(const KvStore& store, BucketId disk) {
  StoredTree out;
  for (const auto& [row, value] : rows_below(store, Table::objects, keys::rows_from(disk, {}))) {
    const std::string key = row.substr(0, row.find('\0'));
    REQUIRE(out.contains(key) != (row.size() == key.size() + 1));  // the first row of a key is its current one
    REQUIRE(out[key].emplace_back().ParseFromString(value));
  }
  return out;
}

inline void check_folder(const StoredTree& stored, const Version& folder, std::size_t& reached) {
  const std::string prefix = tree::stored_key(folder.entry().folder(), {});
  std::uint64_t live = 0, rows = 0;
  for (auto child = stored.lower_bound(prefix); child != stored.end() && child->first.starts_with(prefix); ++child) {
    const Version& top = child->second.front();
    ++reached;
    ++rows;
    live += tree::is_live(top) ? 1 : 0;
    if (folder.has_entry()) REQUIRE(tree::name_in(child->first).size() + top.entry().longest() <= folder.entry().longest());
    if (!tree::is_folder(child->first)) continue;
    REQUIRE(child->second.size() == 1);
    const auto twin = stored.find(std::string(tree::without_slash(child->first)));
    REQUIRE_FALSE((twin != stored.end() && tree::is_live(top) && tree::is_live(twin->second.front())));
    check_folder(stored, top, reached);
  }
  if (!folder.has_entry()) return;
  REQUIRE(folder.entry().live() == live);
  REQUIRE(folder.entry().stored() == rows);
  const bool is_kept = folder.entry().kept() && folder.entry().implied();
  REQUIRE(folder.entry().implied() == (folder.delete_marker() && (live != 0 || is_kept)));
  REQUIRE((rows != 0 || !tree::is_hidden(folder)));
}

// Returns the number of rows.
inline std::size_t check_tree(GroupMachine& group, BucketId disk) {
  const StoredTree stored = stored_tree(group.store(), disk);
  std::size_t reached = 0, rows = 0;
  check_folder(stored, Version(), reached);
  REQUIRE(reached == stored.size());

  RowMap expected;
  BucketCount count;
  for (const auto& [key, versions] : stored) {
    const Version& top = versions.front();
    if (tree::is_folder(key)) expected[keys::folder(disk, top.entry().folder())] = key;
    if (tree::is_live(top)) REQUIRE(expected.emplace(keys::node(disk, top.entry().node()), key).second);
    if (!tree::digest_of(top).empty()) expected[keys::digests(disk, tree::digest_of(top)) + top.entry().node()];
    count = {count.objects + (top.delete_marker() ? 0 : 1), count.bytes + top.size()};
    for (const Version& version : versions) {
      ++rows;
      REQUIRE((version.entry().superseded_us() == 0) == (&version == &top));
      REQUIRE((&version == &top || version.sequence() < top.sequence()));
      if (!version.entry().moved()) continue;
      append_be64(expected[keys::moved_content(disk, version.entry().content())], version.sequence());
      expected[keys::moved_content(disk, version.entry().content())] += key;
    }
  }
  RowMap indexes;
  for (const std::string& kind : keys::all_disk_indexes()) {
    const std::string prefix = kind + keys::rows_from(disk, {});
    for (const auto& [rest, value] : rows_below(group.store(), Table::other, prefix)) indexes[prefix + rest] = value;
  }
  // Only the root and folders that have a row may have stamps.
  const auto forget_stamps = [&](std::uint64_t folder) {
    indexes.erase(keys::change_stamp(disk, folder));
    indexes.erase(keys::rename_stamp(disk, folder));
  };
  forget_stamps(tree::kRootFolder);
  for (const auto& [row, key] : expected) {
    if (row.starts_with(keys::folder(disk, 0).substr(0, 1))) forget_stamps(load_be64(row.data() + row.size() - 8));
  }
  REQUIRE(indexes == expected);
  REQUIRE(reads::counts(group.state(), {{disk}, group.range().from}, ReadMode::wait).value().counts.front() == count);
  return rows;
}

// A client of the change feed, which demands a valid tree after each entry.
struct FeedReplica {
  void follow(const GroupMachine& group, BucketId disk) {
    TreeRequest request = tree_read(disk, TREE_CHANGES);
    request.mutable_after()->set_number(cursor);
    const TreePage page = reads::tree(group.state(), request, ReadMode::wait).value();
    for (const JournalEntry& entry : page.changes()) apply(entry);
    cursor = page.next().number();
    REQUIRE(cursor == page.head());

    const std::vector<TreeEntry> listed = all_entries(group, tree_read(disk, TREE_NODES));
    REQUIRE(listed.size() == nodes.size());
    for (const TreeEntry& entry : listed)
      REQUIRE(nodes.at(entry.state().node()).SerializeAsString() == entry.state().SerializeAsString());
  }

  void apply(const JournalEntry& entry) {
    const NodeState& state = entry.node();
    REQUIRE(entry.has_before() == nodes.contains(state.node()));
    if (entry.has_before()) REQUIRE(entry.before().SerializeAsString() == nodes[state.node()].SerializeAsString());
    if (state.deleted()) {
      REQUIRE(nodes.erase(state.node()) == 1);
    } else {
      nodes[state.node()] = state;
    }
    std::set<std::pair<std::string, std::string>> names;
    bool is_valid = true;
    for (const auto& [id, node] : nodes) {
      is_valid = is_valid && names.emplace(node.parent(), node.name()).second;
      std::size_t depth = 0;
      for (std::string above = node.parent(); is_valid && !above.empty(); above = is_valid ? nodes[above].parent() : "") {
        is_valid = nodes.contains(above) && nodes[above].is_folder() && ++depth <= nodes.size();
      }
    }
    REQUIRE(is_valid);
  }

  std::map<std::string, NodeState> nodes;
  std::uint64_t cursor = 0;
};

}  // namespace gabion::metadata::test
