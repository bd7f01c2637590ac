#include "client/sync/platform/linux/trash.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <memory>
#include <utility>

#include "client/sync/names.h"
#include "client/sync/platform/linux/listing.h"
#include "common/text.h"

namespace gabion::sync {
namespace {

constexpr int kPurgedAtOnce = 2000;

Error no_name_in_trash() { return {Errc::unavailable, "Cannot move it to .gabion/trash: no name is free there."}; }

// The folder `path` in that of the day. A name on the way may be taken by a file that was deleted earlier.
Result<TrashPlace> make_trash_folder(const FolderTree& tree, const std::string& day, std::string_view path, WallMicros now,
                                     std::vector<std::string>& changed) {
  const std::string plain = path.empty() ? day : join_path(day, path);
  Result<FileHandle> folder = tree.make_folders(plain, changed);
  if (folder) return TrashPlace{*std::move(folder), plain};
  if (folder.error().code != Errc::conflict) return folder.error();
  if (path.empty()) return Error(Errc::unavailable, "Cannot move it to .gabion/trash: that is not a folder on this drive.");
  TRY(const TrashPlace parent, make_trash_folder(tree, day, parent_path(path), now, changed));
  for (int attempt = 0; attempt < kTrashNamesMax; ++attempt) {
    std::string other = join_path(parent.path, trash_name(last_name(path), true, now, attempt));
    folder = tree.make_folders(other, changed);
    if (folder) return TrashPlace{*std::move(folder), std::move(other)};
    if (folder.error().code != Errc::conflict) return folder.error();
  }
  return no_name_in_trash();
}

struct FolderCloser {
  void operator()(DIR* stream) const { ::closedir(stream); }
};

// Deletes up to `budget` entries, and skips those that cannot be deleted.
void delete_below(const FolderTree& tree, int parent, const char* name, int& budget) {
  if (::unlinkat(parent, name, 0) == 0) {
    --budget;
    return;
  }
  const Result<FileHandle> folder = tree.open_below(parent, name, O_RDONLY | O_DIRECTORY);
  if (!folder) return;
  const std::unique_ptr<DIR, FolderCloser> stream(::fdopendir(::fcntl(folder->get(), F_DUPFD_CLOEXEC, 0)));
  while (stream && budget > 0) {
    const dirent* entry = ::readdir(stream.get());
    if (entry == nullptr) break;
    const std::string_view child = entry->d_name;
    if (child != "." && child != "..") delete_below(tree, folder->get(), entry->d_name, budget);
  }
  if (::unlinkat(parent, name, AT_REMOVEDIR) == 0) --budget;
}

struct TrashedFile {
  std::string path;
  Stamp stamp;
};

void find_trashed(const FolderTree& tree, const std::string& path, std::vector<TrashedFile>& files) {
  constexpr std::size_t kTrashedFilesMax = 100'000;
  const Result<FileHandle> folder = tree.open(path, O_RDONLY | O_DIRECTORY);
  if (!folder) return;
  const Result<std::vector<Entry>> entries = read_entries(tree, *folder);
  if (!entries) return;
  for (const Entry& entry : *entries) {
    if (files.size() == kTrashedFilesMax) return;
    if (entry.kind == Kind::folder) find_trashed(tree, join_path(path, entry.name), files);
    // The move to the trash has set the change time.
    const bool is_untouched = entry.stamp.attributes.mtime_ns < entry.stamp.ctime_ns;
    if (entry.kind == Kind::file && is_untouched && entry.stamp.size != 0)
      files.push_back({join_path(path, entry.name), entry.stamp});
  }
}

bool delete_if_unused(const FolderTree& tree, const TrashedFile& file) {
  const Result<FileHandle> folder = tree.open_folder(parent_path(file.path));
  if (!folder) return false;
  const std::string name = last_name(file.path);
  const Result<FileHandle> opened = tree.open_below(folder->get(), name, O_RDONLY);
  if (!opened || tree.has_writer(*opened)) return false;
  const Result<Inode> inode = tree.stat(*opened);
  return inode && inode->stamp == file.stamp && ::unlinkat(folder->get(), name.c_str(), 0) == 0;
}

}  // namespace

void trim_trash(const FolderTree& tree, std::uint64_t lacking) {
  const Result<FileHandle> trash = tree.open(kTrashPath, O_RDONLY | O_DIRECTORY);
  struct statvfs space{};
  if (!trash || ::fstatvfs(trash->get(), &space) != 0 || space.f_blocks == 0) return;
  std::vector<TrashedFile> files;
  find_trashed(tree, std::string(kTrashPath), files);
  std::uint64_t size = 0;
  for (const TrashedFile& file : files) size += file.stamp.size;
  const std::uint64_t limit =
      std::min<std::uint64_t>(space.f_blocks * space.f_frsize / kTrashShare, size - (lacking <= size ? lacking : 0));
  std::ranges::sort(files, {}, [](const TrashedFile& file) { return file.stamp.ctime_ns; });
  for (auto file = files.begin(); file != files.end() && size > limit; ++file) {
    if (delete_if_unused(tree, *file)) size -= file->stamp.size;
  }
}

void erase_from_trash(const FolderTree& tree, const std::vector<std::string>& paths, WallMicros since) {
  std::vector<TrashedFile> files;
  find_trashed(tree, std::string(kTrashPath), files);
  for (const TrashedFile& file : files) {
    if (file.stamp.ctime_ns / 1000 >= static_cast<std::int64_t>(since) && was_trashed_from(file.path, paths)) {
      delete_if_unused(tree, file);
    }
  }
}

bool is_in_trash(std::string_view path) {
  return path.starts_with(join_path(kTrashPath, "")) && is_user_path(path.substr(kTrashPath.size() + 1));
}

Result<TrashPlace> find_trash_place(const FolderTree& tree, std::string_view path, WallMicros now, Flusher& flusher) {
  return find_place_below(tree, trash_of_day(now), path, now, flusher);
}

Result<TrashPlace> find_place_below(const FolderTree& tree, const std::string& top, std::string_view path, WallMicros now,
                                    Flusher& flusher) {
  std::vector<std::string> changed;
  Result<TrashPlace> place = make_trash_folder(tree, top, parent_path(path), now, changed);
  for (const std::string& folder : changed) flusher.changed(folder);
  if (!place) return place;
  flusher.changed(place->path);
  for (int attempt = 0; attempt < kTrashNamesMax; ++attempt) {
    const std::string name = trash_name(last_name(path), false, now, attempt);
    const Result<Inode> occupant = tree.stat(place->folder.get(), name.c_str());
    if (occupant) continue;
    if (occupant.error().code != Errc::conflict) return occupant.error();
    place->path = join_path(place->path, name);
    return place;
  }
  return no_name_in_trash();
}

bool purge_trash(const FolderTree& tree, WallMicros now) {
  const Result<FileHandle> trash = tree.open(kTrashPath, O_RDONLY | O_DIRECTORY);
  if (!trash) return false;
  const Result<std::vector<std::string>> days = read_names(*trash);
  if (!days) return false;
  int budget = kPurgedAtOnce;
  for (const std::string& day : *days) {
    if (is_expired_trash_day(day, now)) delete_below(tree, trash->get(), day.c_str(), budget);
    if (budget <= 0) return true;
  }
  return false;
}

}  // namespace gabion::sync
