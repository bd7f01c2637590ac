// The checks of Tree, and the steps that all its changes share.
#include "metadata/state/tree.h"

#include <algorithm>

#include "common/bytes.h"
#include "common/crypto/digest.h"
#include "metadata/move_deletion.h"
#include "metadata/state/counts.h"
#include "metadata/state/expiry.h"
#include "metadata/state/keys.h"
#include "metadata/state/replay_levels.h"

namespace gabion::metadata::apply {

Result<tree::Walk> Tree::walk(Transaction& tx, BucketId bucket, std::string_view path) {
  const tree::GetRow get = [&tx](Table table, std::string_view key) -> Result<Row> {
    std::string value;
    TRY(const bool found, tx.get(table, key, value));
    return found ? Row(std::move(value)) : Row();
  };
  return tree::walk(get, bucket, path);
}

Result<std::optional<Version>> Tree::current_at(const std::string& key) {
  return key.empty() ? std::optional<Version>() : current_version(tx_, bucket_, key);
}

Result<bool> Tree::is_live_at(const std::string& key) {
  TRY(const auto row, current_at(key));
  return row && tree::is_live(*row);
}

Result<bool> Tree::is_at(Transaction& tx, const NodePlace& place) {
  TRY(const tree::Walk found, walk(tx, place.bucket(), place.path()));
  std::string key;
  TRY(const bool is_live, tx.get(Table::other, keys::node(place.bucket(), place.node()), key));
  return is_live && key == found.key;
}

Refusal Tree::check_nodes(const tree::Walk& walk, const std::optional<Version>& current, const Preconditions& conditions) {
  const bool is_live = current && tree::is_live(*current);
  if (conditions.has_if_node() && !(is_live && current->entry().node() == conditions.if_node())) {
    return refuse(NODE_MISMATCH, "node");
  }
  if (conditions.has_if_sequence() && conditions.if_sequence() != (is_live ? current->sequence() : 0)) {
    return refuse(NODE_MISMATCH, "revision");
  }
  if (!conditions.has_if_parent()) return std::nullopt;
  const bool has_parent = !walk.key.empty() && (walk.folders.empty() || tree::is_live(walk.folders.back().row));
  if (has_parent && walk.parent() == conditions.if_parent()) return std::nullopt;
  return refuse(NODE_MISMATCH, "parent");
}

// Only the first name that is not a live folder can clash: nothing is live below it.
Result<Refusal> Tree::check_names(const tree::Walk& walk, const std::string& path) {
  std::uint64_t number = tree::kRootFolder;
  std::size_t begin = 0;
  for (const tree::Walk::Folder& folder : walk.folders) {
    if (!tree::is_live(folder.row)) break;
    number = folder.row.entry().folder();
    begin = folder.end;
  }
  std::string other = path.substr(0, tree::folder_end(path, begin).value_or(path.size()));
  if (tree::is_folder(other)) {
    other.pop_back();
  } else {
    other.push_back('/');
  }
  TRY(const bool clashes, is_live_at(tree::stored_key(number, std::string_view(other).substr(begin))));
  return clashes ? Refusal(refuse(NAME_TAKEN, other)) : std::nullopt;
}

Result<Refusal> Tree::check_addition(const Predecessors& before, const std::string& path, const Preconditions& conditions,
                                     const std::string& node) {
  if (auto refusal = check_nodes(before.walk, before.current, conditions)) return refusal;
  if (before.current && tree::is_live(*before.current)) {
    const bool is_other = !node.empty() && node != before.current->entry().node();
    return is_other ? Refusal(refuse(NAME_TAKEN, path)) : std::nullopt;
  }
  if (!node.empty()) {
    TRY(const bool taken, tx_.exists(Table::other, keys::node(bucket_, node)));
    if (taken) return Refusal(refuse(NODE_MISMATCH, "taken"));
  }
  return check_names(before.walk, path);
}

// `wanted` if no live node has it, or else an id that all replicas derive alike and that reveals no sequence number.
Result<std::string> Tree::free_node(const std::string& wanted) {
  for (std::string node = wanted;;) {
    if (!node.empty()) {
      TRY(const bool taken, tx_.exists(Table::other, keys::node(bucket_, node)));
      if (!taken) return node;
    }
    node.append(tx_.totals().cluster.raw());
    for (const std::uint64_t number : {bucket_, tx_.totals().sequence, step_.time_us}) append_be64(node, number);
    node = sha256(as_bytes(node)).substr(0, tree::kNodeSize);
  }
}

void Tree::take_sequence(Version& version) {
  version.set_sequence(++tx_.totals().sequence);
  version.set_version_id(keys::version_id(version.sequence()));
}

void Tree::write_row(const std::string& key, const Version& row) {
  tx_.write(Table::objects, keys::object_row(bucket_, key), row);
}

// A move mixes the versions of two paths, so the next row does not tell when one was superseded.
void Tree::set_aside(const std::string& key, Version version) {
  version.clear_delete_at_us();
  version.clear_sweep_at_us();
  version.mutable_entry()->set_superseded_us(std::max(step_.time_us, version.modified_us()));
  tx_.write(Table::objects, keys::version_row(bucket_, key, version.sequence()), version);
}

void Tree::index(const std::string& key, Version& row) {
  index_expiry(tx_, step_, bucket_, key, row);
  if (tree::is_folder(key)) {
    tx_.put(Table::other, keys::folder(bucket_, row.entry().folder()), key);
    stamp(keys::change_stamp(bucket_, row.entry().folder()));
    stamp(keys::rename_stamp(bucket_, row.entry().folder()));
  }
  if (!tree::is_live(row)) return;
  tx_.put(Table::other, keys::node(bucket_, row.entry().node()), key);
  const std::string_view digest = tree::digest_of(row);
  if (!digest.empty() && !tree::is_folder(key)) tx_.put(Table::other, keys::digests(bucket_, digest) + row.entry().node(), {});
}

void Tree::unindex(const std::string& key, const Version& row) {
  unindex_expiry(tx_, bucket_, key, row);
  if (tree::is_folder(key)) tx_.erase(Table::other, keys::folder(bucket_, row.entry().folder()));
  if (tree::is_folder(key) && tx_.totals().level >= kLevelFolderStamps) {
    tx_.erase(Table::other, keys::change_stamp(bucket_, row.entry().folder()));
    tx_.erase(Table::other, keys::rename_stamp(bucket_, row.entry().folder()));
  }
  if (!tree::is_live(row)) return;
  tx_.erase(Table::other, keys::node(bucket_, row.entry().node()));
  const std::string_view digest = tree::digest_of(row);
  if (!digest.empty() && !tree::is_folder(key)) tx_.erase(Table::other, keys::digests(bucket_, digest) + row.entry().node());
}

// A server that is rolled back uses the same sequences again, but at other times.
void Tree::stamp(std::string row) {
  if (tx_.totals().level < kLevelFolderStamps) return;
  std::string value;
  append_be64(value, tx_.totals().sequence);
  append_be64(value, step_.time_us);
  tx_.put(Table::other, std::move(row), std::move(value));
}

void Tree::stamp_folders(const tree::Walk& walk, std::size_t depth) {
  stamp(keys::change_stamp(bucket_, tree::kRootFolder));
  for (std::size_t i = 0; i < depth; ++i) stamp(keys::change_stamp(bucket_, walk.folders[i].row.entry().folder()));
}

void Tree::write_entry(const JournalEntry& entry) { tx_.write(Table::journal, keys::journal(bucket_, entry.sequence()), entry); }

void Tree::write_change(JournalEntry entry, const tree::Walk& walk, std::size_t depth) {
  if (tx_.totals().level < kLevelDiskMoves) {
    if (entry.has_node()) entry.mutable_node()->clear_encryption();
    if (entry.has_before()) entry.mutable_before()->clear_encryption();
  }
  if (entry.has_node() && tx_.totals().level >= kLevelRights) {
    for (std::size_t i = 0; i < depth; ++i) entry.add_folders(walk.folders[i].row.entry().folder());
  }
  write_entry(entry);
  stamp_folders(walk, depth);
}

// Journals, under the sequence that was taken last, that a folder of the walk began or ceased to be implied.
void Tree::note_implied(const tree::Walk& walk, std::size_t depth, std::string_view path) {
  const tree::Walk::Folder& folder = walk.folders[depth];
  const bool began = tree::is_live(folder.row);
  JournalEntry entry =
      journal_entry(tx_, step_, std::string(path.substr(0, folder.end)), began ? JOURNAL_PUT : JOURNAL_DELETE, folder.row);
  entry.set_internal(true);
  *entry.mutable_node() = tree::state_of(folder.key, walk.node_at(depth), folder.row);
  if (!began) {
    *entry.mutable_before() = entry.node();
    entry.mutable_before()->set_deleted(false);
    entry.mutable_node()->set_revision(entry.sequence());
  }
  write_change(std::move(entry), walk, depth);
}

// A restored row can have the flag at any level.
bool Tree::is_kept(const DiskEntry& folder) const {
  return folder.kept() && tx_.totals().level >= kLevelSeenDeletions && !(releases_kept_ && folder.stored() == 0);
}

Result<CommandResult> Tree::keep_folder(const std::string& path, const std::string& node) {
  TRY(const tree::Walk found, walk(tx_, bucket_, path));
  TRY(auto row, current_at(found.key));
  if (!row || !tree::is_live(*row) || row->entry().node() != node) return refuse(NODE_MISMATCH, "node");
  row->mutable_entry()->set_kept(true);
  write_row(found.key, *row);
  return CommandResult();
}

bool Tree::keeps_child_times() const { return tx_.totals().level >= kLevelRights; }

void Tree::note_child_change(DiskEntry& folder) const {
  if (keeps_child_times()) folder.set_children_changed_us(step_.time_us);
}

Result<void> Tree::open_folders(tree::Walk& walk, const std::string& path, std::size_t below, bool restored) {
  const std::size_t existing = walk.folders.size();
  std::vector<bool> changed(existing);
  std::size_t depth = 0;
  for (auto end = tree::folder_end(path, 0); end; end = tree::folder_end(path, *end), ++depth) {
    const bool is_new = depth >= existing;
    if (is_new) {
      const std::string_view name = std::string_view(path).substr(walk.last_end(), *end - walk.last_end());
      walk.folders.push_back({tree::stored_key(walk.last_number(), name), *end, Version()});
      changed.push_back(true);
    }
    tree::Walk::Folder& folder = walk.folders[depth];
    DiskEntry& entry = *folder.row.mutable_entry();
    if (const std::size_t longest = path.size() - *end + below; longest > entry.longest()) {
      entry.set_longest(static_cast<std::uint32_t>(longest));
      changed[depth] = true;
    }
    if (!is_new && tree::is_live(folder.row)) continue;

    ++tx_.totals().sequence;
    if (is_new) {
      folder.row.set_delete_marker(true);
      folder.row.set_sequence(tx_.totals().sequence);
      folder.row.set_modified_us(step_.time_us);
      entry.set_folder(tx_.totals().sequence);
      ++tx_.totals().objects;
    }
    TRY(*entry.mutable_node(), free_node(restored ? entry.node() : std::string()));
    if (!restored) entry.clear_kept();
    entry.set_implied(true);
    entry.clear_deletion();
    entry.clear_ended_us();
    entry.clear_children_changed_us();
    index(folder.key, folder.row);
    note_implied(walk, depth, path);
    changed[depth] = true;
    if (depth == 0) continue;
    DiskEntry& parent = *walk.folders[depth - 1].row.mutable_entry();
    note_child_change(parent);
    parent.set_live(parent.live() + 1);
    parent.set_stored(parent.stored() + (is_new ? 1 : 0));
    changed[depth - 1] = true;
  }
  for (std::size_t i = 0; i < changed.size(); ++i) {
    if (changed[i]) write_row(walk.folders[i].key, walk.folders[i].row);
  }
  walk.key = tree::stored_key(walk.last_number(), std::string_view(path).substr(walk.last_end()));
  return {};
}

// The state of its node stays the same, so the feed has nothing to say.
Result<void> Tree::make_explicit(tree::Walk::Folder& folder, const std::string& owner) {
  Version& row = folder.row;
  row.mutable_entry()->set_mtime_ns(tree::state_of(folder.key, {}, row).mtime_ns());
  row.mutable_entry()->clear_implied();
  row.clear_delete_marker();
  row.set_version_id(keys::version_id(row.sequence()));
  row.set_modified_us(std::max(step_.time_us, row.modified_us()));
  row.set_etag(md5({}));
  row.set_owner(owner);
  TRY_OK(count_change(tx_, bucket_, folder.key, nullptr, &row));
  return count_version(tx_, bucket_, row);
}

Result<void> Tree::count_child(tree::Walk& walk, std::string_view path, int live, int stored, const Version& child) {
  for (std::size_t depth = walk.folders.size(); depth-- > 0 && (live != 0 || stored != 0);) {
    tree::Walk::Folder& folder = walk.folders[depth];
    DiskEntry& entry = *folder.row.mutable_entry();
    if (live != 0) note_child_change(entry);
    entry.set_live(entry.live() + static_cast<std::uint64_t>(std::exchange(live, 0)));
    entry.set_stored(entry.stored() + static_cast<std::uint64_t>(std::exchange(stored, 0)));
    const bool becomes_explicit = keeps_folder_ || (is_kept(entry) && entry.stored() == 0);
    if (entry.implied() && entry.live() == 0 && becomes_explicit) TRY_OK(make_explicit(folder, child.owner()));
    if (entry.implied() && entry.live() == 0 && !is_kept(entry)) {
      tx_.erase(Table::other, keys::node(bucket_, entry.node()));
      entry.set_implied(false);
      entry.set_deletion(child.entry().deletion());
      entry.set_ended_us(step_.time_us);
      ++tx_.totals().sequence;
      note_implied(walk, depth, path);
      live = -1;
    }
    if (!tree::is_hidden(folder.row) || entry.stored() != 0) {
      write_row(folder.key, folder.row);
      continue;
    }
    unindex(folder.key, folder.row);
    tx_.erase(Table::objects, keys::object_row(bucket_, folder.key));
    --tx_.totals().objects;
    stored = -1;
  }
  return {};
}

Result<void> Tree::set_current(tree::Walk& walk, const std::string& path, const Version* old, Version* now, JournalEntry entry) {
  const bool was_live = old != nullptr && tree::is_live(*old);
  const bool is_live = now != nullptr && tree::is_live(*now);
  if (old != nullptr) unindex(walk.key, *old);
  if (now != nullptr) {
    index(walk.key, *now);
    write_row(walk.key, *now);
  } else {
    tx_.erase(Table::objects, keys::object_row(bucket_, walk.key));
  }
  TRY_OK(count_change(tx_, bucket_, walk.key, old, now));

  if (was_live) *entry.mutable_before() = tree::state_of(walk.key, walk.parent(), *old);
  if (is_live) {
    *entry.mutable_node() = tree::state_of(walk.key, walk.parent(), *now);
  } else if (was_live) {
    *entry.mutable_node() = entry.before();
    entry.mutable_node()->set_deleted(true);
    const bool is_move = now != nullptr && now->entry().deletion().starts_with(kMoveDeletionPrefix);
    entry.mutable_node()->set_moved_away(is_move && tx_.totals().level >= kLevelDiskMoves);
    entry.mutable_node()->set_revision(entry.sequence());
  }
  write_change(std::move(entry), walk, walk.folders.size());
  if (was_live && is_live && !tree::is_folder(path) && !walk.folders.empty() && keeps_child_times()) {
    tree::Walk::Folder& parent = walk.folders.back();
    note_child_change(*parent.row.mutable_entry());
    write_row(parent.key, parent.row);
  }
  const int stored = static_cast<int>(now != nullptr) - static_cast<int>(old != nullptr);
  return count_child(walk, path, static_cast<int>(is_live) - static_cast<int>(was_live), stored, now != nullptr ? *now : *old);
}

}  // namespace gabion::metadata::apply
