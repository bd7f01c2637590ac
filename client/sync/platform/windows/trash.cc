#include "client/sync/platform/windows/trash.h"

#include <algorithm>
#include "client/sync/names.h"

namespace gabion::sync {
namespace {

// Calls `use` with one name after the other, until that is not taken.
template <class Use>
Result<std::string> with_free_name(std::string_view name, bool is_folder, WallMicros now, const Use& use) {
  for (int attempt = 0; attempt < kTrashNamesMax; ++attempt) {
    std::string candidate = trash_name(name, is_folder, now, attempt);
    const auto used = use(candidate);
    if (used) return candidate;
    if (used.error().code != Errc::conflict) return used.error();
  }
  return Error(Errc::unavailable, "Cannot move it to .gabion/trash: no name is free there.");
}

// A name on the way may be taken by a file that was deleted earlier.
Result<std::string> make_trash_folder(const FolderTree& tree, std::string_view top, std::string_view path, WallMicros now) {
  if (path.empty()) return std::string(top);
  TRY(const std::string parent, make_trash_folder(tree, top, parent_path(path), now));
  const auto make = [&](const std::string& name) { return tree.make_folders(join_path(parent, name)); };
  TRY(const std::string name, with_free_name(last_name(path), true, now, make));
  return join_path(parent, name);
}

void delete_below(const FolderTree& tree, const std::string& path, Kind kind, int& budget) {
  for (const Entry& entry : kind == Kind::folder ? tree.entries_of(path) : std::vector<Entry>()) {
    if (budget <= 0) return;
    delete_below(tree, join_path(path, entry.name), entry.kind, budget);
  }
  if (tree.erase(path)) --budget;
}

// By day.
void find_trashed(const FolderTree& tree, std::string_view path, std::vector<Seen>& files) {
  constexpr std::size_t kTrashedFilesMax = 100'000;
  for (const Entry& entry : tree.entries_of(path)) {
    if (files.size() == kTrashedFilesMax) return;
    if (entry.kind == Kind::folder) find_trashed(tree, join_path(path, entry.name), files);
    if (entry.kind == Kind::file) files.push_back({join_path(path, entry.name), entry.kind, entry.stamp});
  }
}

}  // namespace

Result<> move_to_trash(const FolderTree& tree, const OpenEntry& entry, std::string_view path, WallMicros now) {
  return move_below(tree, trash_of_day(now), entry, path, now);
}

Result<> move_below(const FolderTree& tree, std::string_view top, const OpenEntry& entry, std::string_view path, WallMicros now) {
  TRY(const std::string parent, make_trash_folder(tree, top, parent_path(path), now));
  TRY(const OpenEntry folder, tree.make_folders(parent));
  TRY_OK(with_free_name(last_name(path), false, now, [&](const std::string& name) { return rename_entry(entry, folder, name); }));
  return {};
}

bool purge_trash(const FolderTree& tree, WallMicros now) {
  constexpr int kPurgedAtOnce = 2000;
  int budget = kPurgedAtOnce;
  for (const Entry& day : tree.entries_of(kTrashPath)) {
    if (budget > 0 && is_expired_trash_day(day.name, now)) delete_below(tree, join_path(kTrashPath, day.name), day.kind, budget);
  }
  return budget <= 0;
}

void trim_trash(const FolderTree& tree, std::uint64_t lacking) {
  std::vector<Seen> files;
  find_trashed(tree, kTrashPath, files);
  std::uint64_t size = 0;
  for (const Seen& file : files) size += file.stamp.size;
  const std::uint64_t limit = std::min(tree.space().total / kTrashShare, size - (lacking <= size ? lacking : 0));
  for (const Seen& file : files) {
    if (size > limit && tree.erase(file.path)) size -= file.stamp.size;
  }
}

void erase_from_trash(const FolderTree& tree, const std::vector<std::string>& paths, WallMicros since) {
  std::vector<Seen> files;
  find_trashed(tree, kTrashPath, files);
  for (const Seen& file : files) {
    if (file.stamp.ctime_ns / 1000 >= static_cast<std::int64_t>(since) && was_trashed_from(file.path, paths))
      tree.erase(file.path);
  }
}

}  // namespace gabion::sync
