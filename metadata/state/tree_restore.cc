// How Tree stores a row with the sequence, id and entry that it had in another disk: see Imported.original. History and trash are
// never live on the way, so they need no free name and no free node id.
#include <algorithm>
#include <string_view>

#include "metadata/state/apply_imported.h"
#include "metadata/state/keys.h"
#include "metadata/state/replay_levels.h"
#include "metadata/state/tree.h"

namespace gabion::metadata::apply {

// Folders are made as deleted ones. open_folders() revives them with their ids if the row below them is live.
Result<void> Tree::restore_folders(tree::Walk& walk, const std::string& path, const Imported& imported) {
  int depth = 0;
  for (auto end = tree::folder_end(path, 0); end; end = tree::folder_end(path, *end), ++depth) {
    if (static_cast<std::size_t>(depth) < walk.folders.size()) continue;
    const DiskEntry& given = depth < imported.folders_size() ? imported.folders(depth) : DiskEntry::default_instance();
    const std::string_view name = std::string_view(path).substr(walk.last_end(), *end - walk.last_end());
    tree::Walk::Folder folder{tree::stored_key(walk.last_number(), name), *end, Version()};
    folder.row.set_delete_marker(true);
    folder.row.set_sequence(++tx_.totals().sequence);
    folder.row.set_modified_us(step_.time_us);
    DiskEntry& entry = *folder.row.mutable_entry();
    TRY(*entry.mutable_node(), free_node(given.node()));
    if (given.has_mtime_ns()) entry.set_mtime_ns(given.mtime_ns());
    entry.set_mode(given.mode());
    if (tx_.totals().level >= kLevelSeenDeletions) entry.set_kept(given.kept());
    if (tx_.totals().level >= kLevelPeople) *entry.mutable_arrivals() = given.arrivals();
    entry.set_deletion(given.deletion());
    entry.set_ended_us(given.ended_us() != 0 ? given.ended_us() : step_.time_us);
    entry.set_folder(folder.row.sequence());
    ++tx_.totals().objects;
    index(folder.key, folder.row);
    if (!walk.folders.empty()) {
      DiskEntry& parent = *walk.folders.back().row.mutable_entry();
      parent.set_stored(parent.stored() + 1);
    }
    walk.folders.push_back(std::move(folder));
  }
  for (tree::Walk::Folder& folder : walk.folders) {
    DiskEntry& entry = *folder.row.mutable_entry();
    entry.set_longest(std::max(entry.longest(), static_cast<std::uint32_t>(path.size() - folder.end)));
    write_row(folder.key, folder.row);
  }
  walk.key = tree::stored_key(walk.last_number(), std::string_view(path).substr(walk.last_end()));
  return {};
}

Result<void> Tree::restore(const Predecessors& before, const std::string& path, Version& version) {
  tree::Walk walk = before.walk;
  const Version* const old = before.current ? &*before.current : nullptr;
  const bool is_folder = tree::is_folder(path);
  const bool is_history = old != nullptr && !is_folder;
  // What is below a folder is counted here, from the rows that have arrived.
  DiskEntry& entry = *version.mutable_entry();
  const DiskEntry& below = old != nullptr && is_folder ? old->entry() : DiskEntry::default_instance();
  entry.set_folder(below.folder());
  entry.set_live(below.live());
  entry.set_stored(below.stored());
  entry.set_longest(below.longest());
  entry.set_implied(version.delete_marker() && below.live() != 0);
  entry.clear_moved();
  if (tx_.totals().level >= kLevelSeenDeletions) entry.clear_returned();

  if (!is_history) TRY_OK(restore_folders(walk, path, *before.imported));
  if (!is_history && tree::is_live(version)) TRY_OK(open_folders(walk, path, 0, true));
  take_sequence_after(tx_, version);
  set_times(step_, before.imported, old, version);
  TRY_OK(count_version(tx_, bucket_, version));
  if (old == nullptr || is_history) ++tx_.totals().objects;
  if (is_folder && old == nullptr) entry.set_folder(tx_.totals().sequence);
  if (!is_folder && !version.delete_marker() && entry.content() == 0) entry.set_content(version.sequence());
  if (!is_folder && entry.content() != version.sequence()) index_content(walk.key, version);
  JournalEntry journaled = journal_entry(tx_, step_, path, JOURNAL_PUT, version);

  if (is_history) {
    version.clear_delete_at_us();
    version.clear_sweep_at_us();
    if (entry.superseded_us() == 0) entry.set_superseded_us(step_.time_us);
    tx_.write(Table::objects, keys::version_row(bucket_, walk.key, version.sequence()), version);
    journaled.set_internal(true);
    write_entry(journaled);
    return {};
  }
  if (old != nullptr && tree::is_live(*old)) {
    entry.set_node(old->entry().node());
  } else if (tree::is_live(version) || entry.node().empty()) {
    TRY(*entry.mutable_node(), free_node(entry.node()));
  }
  return set_current(walk, path, old, &version, std::move(journaled));
}

}  // namespace gabion::metadata::apply
