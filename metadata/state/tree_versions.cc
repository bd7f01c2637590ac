// How Tree adds and removes the versions of files, and the rows of folders.
#include <fmt/format.h>

#include <algorithm>

#include "common/bytes.h"
#include "metadata/same_bytes.h"
#include "metadata/state/apply_imported.h"
#include "metadata/state/keys.h"
#include "metadata/state/replay_levels.h"
#include "metadata/state/tree.h"

namespace gabion::metadata::apply {

Result<void> Tree::add_version(const Predecessors& before, const std::string& path, Version& version, const PutObject& put) {
  tree::Walk walk = before.walk;
  const Version* old = before.current ? &*before.current : nullptr;
  const bool is_other = old != nullptr && old->entry().node() != version.entry().node();
  const std::string& undone = version.entry().deletion();
  const bool restores = old != nullptr && tx_.totals().level >= kLevelSeenDeletions &&
                        (!is_other || (!undone.empty() && undone == old->entry().deletion()));
  if (!restores) {
    TRY(const bool is_cleared, clear_way(walk, path));
    if (is_cleared) old = nullptr;
  }
  TRY_OK(open_folders(walk, path, 0, restores));
  const bool meets_deleted = old != nullptr && is_other && !restores && !tree::is_live(*old) && old->entry().stored() != 0;
  if (meets_deleted && (put.new_folder() || gives_way(*old))) {
    TRY(const std::string aside, name_aside(walk, path, *old));
    if (!aside.empty()) rename_aside(walk, *std::exchange(old, nullptr), aside);
  }
  take_sequence(version);
  set_times(step_, before.imported, old, version);

  DiskEntry sent;
  sent.Swap(version.mutable_entry());
  DiskEntry& entry = *version.mutable_entry();
  const bool was_live = old != nullptr && tree::is_live(*old);
  if (old != nullptr && tree::is_folder(path)) entry = old->entry();
  if (!was_live && sent.node() != entry.node()) {
    entry.clear_mtime_ns();
    entry.clear_mode();
    entry.clear_kept();
  }
  if (was_live) {
    entry.set_node(old->entry().node());
    entry.set_mode(old->entry().mode());
  } else {
    TRY(*entry.mutable_node(), free_node(sent.node()));
  }
  if (sent.has_mtime_ns()) entry.set_mtime_ns(sent.mtime_ns());
  if (sent.mode() != 0) entry.set_mode(sent.mode());
  TRY_OK(count_version(tx_, bucket_, version));
  if (tree::is_folder(path)) return add_folder(walk, path, old, version);
  const bool absorbs = put.absorbs() && was_live && has_same_bytes(*old, version);
  return absorbs ? absorb_file(walk, path, *old, version) : add_file(walk, path, old, version);
}

// As after a move, a rewind finds the content by the index.
Result<void> Tree::absorb_file(tree::Walk& walk, const std::string& path, const Version& old, Version& version) {
  version.mutable_entry()->set_content(old.entry().content());
  version.mutable_entry()->set_written_us(old.entry().written_us() != 0 ? old.entry().written_us() : old.modified_us());
  index_content(walk.key, version);
  TRY_OK(discount_version(tx_, step_, bucket_, old));
  TRY_OK(remove_version(tx_, step_, bucket_, walk.key, StoredVersion{old, true}));
  ++tx_.totals().objects;
  return set_current(walk, path, &old, &version, journal_entry(tx_, step_, path, JOURNAL_PUT, version));
}

Result<void> Tree::add_file(tree::Walk& walk, const std::string& path, const Version* old, Version& version) {
  version.mutable_entry()->set_content(version.sequence());
  if (old != nullptr) set_aside(walk.key, *old);
  ++tx_.totals().objects;
  return set_current(walk, path, old, &version, journal_entry(tx_, step_, path, JOURNAL_PUT, version));
}

Result<void> Tree::add_folder(tree::Walk& walk, const std::string& path, const Version* old, Version& version) {
  DiskEntry& entry = *version.mutable_entry();
  entry.clear_implied();
  entry.clear_deletion();
  entry.clear_ended_us();
  if (old == nullptr || !tree::is_live(*old)) entry.clear_children_changed_us();
  if (old == nullptr) {
    entry.set_folder(version.sequence());
    ++tx_.totals().objects;
  } else {
    TRY_OK(discount_version(tx_, step_, bucket_, *old));
  }
  return set_current(walk, path, old, &version, journal_entry(tx_, step_, path, JOURNAL_PUT, version));
}

// The hidden form of a folder's row.
Version Tree::folder_marker(const Version& old, const std::string& deletion) const {
  Version marker;
  marker.set_delete_marker(true);
  marker.set_sequence(old.sequence());
  marker.set_modified_us(old.modified_us());
  marker.set_owner(old.owner());
  DiskEntry& entry = *marker.mutable_entry();
  entry = old.entry();
  entry.set_implied(entry.live() != 0 || (is_kept(entry) && tree::is_live(old) && deletion.empty()));
  if (tree::is_live(old) && !entry.implied()) {
    entry.set_deletion(deletion);
    entry.set_ended_us(step_.time_us);
  }
  return marker;
}

Result<Version> Tree::add_marker(const Predecessors& before, const std::string& path, const std::string& deletion) {
  tree::Walk walk = before.walk;
  const Version& old = *before.current;
  Version marker;
  if (tree::is_folder(path)) {
    marker = folder_marker(old, deletion);
    TRY_OK(discount_version(tx_, step_, bucket_, old));
  } else {
    marker.set_delete_marker(true);
    marker.set_owner(old.owner());
    marker.mutable_entry()->set_node(old.entry().node());
    marker.mutable_entry()->set_deletion(deletion);
    set_aside(walk.key, old);
    ++tx_.totals().objects;
  }
  take_sequence(marker);
  marker.set_modified_us(std::max(step_.time_us, old.modified_us()));
  TRY_OK(set_current(walk, path, &old, &marker, journal_entry(tx_, step_, path, JOURNAL_PUT, marker)));
  return marker;
}

Result<void> Tree::delete_version(tree::Walk walk, const std::string& path, const StoredVersion& stored,
                                  std::optional<Version> next) {
  const Version& gone = stored.version;
  if (gone.entry().implied() && gone.entry().stored() == 0 && is_kept(gone.entry())) {
    tree::Walk::Folder folder{walk.key, path.size(), gone};
    TRY_OK(make_explicit(folder, gone.owner()));
    write_row(folder.key, folder.row);
    return {};
  }
  if (next) {
    tx_.erase(Table::objects, keys::version_row(bucket_, walk.key, next->sequence()));
    DiskEntry& entry = *next->mutable_entry();
    entry.clear_superseded_us();
    if (tree::is_live(*next) && tree::is_live(gone)) {
      entry.set_node(gone.entry().node());
    } else if (tree::is_live(*next)) {
      TRY_OK(open_folders(walk, path, 0, true));
      TRY(*entry.mutable_node(), free_node(entry.node()));
    }
  }
  ++tx_.totals().sequence;
  if (next && tree::is_live(*next) && tx_.totals().level >= kLevelSeenDeletions) {
    next->mutable_entry()->set_returned(tx_.totals().sequence);
  }
  JournalEntry entry = journal_entry(tx_, step_, path, JOURNAL_DELETE, gone);
  TRY_OK(discount_version(tx_, step_, bucket_, gone));
  if (gone.entry().moved()) tx_.erase(Table::other, keys::moved_content(bucket_, gone.entry().content()));
  if (gone.entry().stored() != 0) {
    Version hidden = folder_marker(gone, {});
    return set_current(walk, path, &gone, &hidden, std::move(entry));
  }
  TRY_OK(remove_version(tx_, step_, bucket_, walk.key, stored));
  if (stored.current) return set_current(walk, path, &gone, next ? &*next : nullptr, std::move(entry));
  write_entry(entry);
  return {};
}

void Tree::set_mtime(const std::string& path, StoredVersion& stored, std::int64_t mtime_ns) {
  ++tx_.totals().sequence;
  JournalEntry entry = journal_entry(tx_, step_, path, JOURNAL_CHANGE, stored.version);
  entry.set_internal(true);
  *entry.mutable_before() = tree::state_of(stored.walk.key, stored.walk.parent(), stored.version);
  stored.version.mutable_entry()->set_mtime_ns(mtime_ns);
  stored.version.mutable_entry()->clear_children_changed_us();
  *entry.mutable_node() = tree::state_of(stored.walk.key, stored.walk.parent(), stored.version);
  write_change(std::move(entry), stored.walk, stored.walk.folders.size());
}

Result<std::string> Tree::name_aside(const tree::Walk& walk, const std::string& path, const Version& folder) {
  constexpr std::size_t kMarkBytes = 4;
  constexpr std::size_t kSuffixSize = std::string_view(" (deleted )").size() + 2 * kMarkBytes;
  std::string_view stem = tree::without_slash(tree::name_in(walk.key));
  const std::size_t others = path.size() - stem.size() + folder.entry().longest() + kSuffixSize;
  if (others >= tree::kPathMax) return std::string();
  std::size_t length = std::min(stem.size(), tree::kNameMax - kSuffixSize);
  // Gateways apply the policies of the former name, and can tell that it was cut only if the new one has the greatest length.
  if (length > tree::kPathMax - others && tx_.totals().level >= kLevelRights) return std::string();
  length = std::min(length, tree::kPathMax - others);
  while (length != 0 && length < stem.size() && (static_cast<unsigned char>(stem[length]) & 0xc0) == 0x80) --length;
  stem = stem.substr(0, length);
  for (std::uint32_t mark = load_le<std::uint32_t>(folder.entry().node().data());; ++mark) {
    std::string name = fmt::format("{} (deleted {:08x})/", stem, mark);
    TRY(const auto taken, current_at(tree::stored_key(walk.last_number(), name)));
    if (!taken) return name;
  }
}

// Nothing is live in it, so the feed has nothing to say.
void Tree::rename_aside(tree::Walk& walk, const Version& folder, const std::string& name) {
  const std::string key = tree::stored_key(walk.last_number(), name);
  Version row = folder;
  tx_.erase(Table::objects, keys::object_row(bucket_, walk.key));
  index(key, row);
  write_row(key, row);
  const std::size_t length = walk.last_end() + name.size() + folder.entry().longest();
  for (tree::Walk::Folder& above : walk.folders) {
    if (length - above.end <= above.row.entry().longest()) continue;
    above.row.mutable_entry()->set_longest(static_cast<std::uint32_t>(length - above.end));
    write_row(above.key, above.row);
  }
}

// S3 and Swift delete keys, without an id, and their clients expect the old versions at the same keys.
bool Tree::gives_way(const Version& row) const {
  return tx_.totals().level >= kLevelSeenDeletions && !tree::is_live(row) && !row.entry().deletion().empty() &&
         row.entry().stored() != 0;
}

Result<bool> Tree::clear_way(tree::Walk& walk, const std::string& path) {
  const auto deleted = std::ranges::find_if(walk.folders, [this](const tree::Walk::Folder& each) { return gives_way(each.row); });
  if (deleted == walk.folders.end()) return false;
  tree::Walk above{{walk.folders.begin(), deleted}, deleted->key};
  TRY(const std::string name, name_aside(above, path.substr(0, deleted->end), deleted->row));
  if (name.empty()) return false;
  rename_aside(above, deleted->row, name);
  walk = {std::move(above.folders), {}};
  return true;
}

}  // namespace gabion::metadata::apply
