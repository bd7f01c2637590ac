#include "client/sync/platform/linux/listing.h"

#include <dirent.h>
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <utility>

namespace gabion::sync {
namespace {

constexpr int kListingRoundsMax = 8;
constexpr std::size_t kListingBufferMax = 512 * MiB;

void append_names(ByteView records, std::vector<std::string>& names) {
  while (!records.empty()) {
    const std::string_view name(reinterpret_cast<const char*>(records.data()) + offsetof(dirent64, d_name));
    if (name != "." && name != "..") names.emplace_back(name);
    records = records.subspan(load_le<std::uint16_t>(records.data() + offsetof(dirent64, d_reclen)));
  }
}

// Errc::conflict if it is gone.
Result<Entry> read_entry(const FolderTree& tree, const FileHandle& folder, std::string name) {
  const Result<Inode> inode = tree.stat(folder.get(), name.c_str());
  if (inode) return Entry{std::move(name), inode->kind, inode->skip, inode->has_other_links, inode->stamp};
  // A mount that does not answer, or that belongs to another user, must not hide the rest of the folder.
  const FileHandle probe(tree.calls().open_beneath(folder.get(), name.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
  if (!probe && errno == EXDEV) return Entry{std::move(name), Kind::other, Skip::other_device, false, {}};
  return inode.error();
}

}  // namespace

Result<std::vector<std::string>> read_names(const FileHandle& folder) {
  // The kernel locks a folder for one call, so the buffer grows until one call returns everything.
  Buffer buffer(32 * KiB);
  std::vector<std::string> names;
  if (::lseek(folder.get(), 0, SEEK_SET) != 0) return file_error(errno, "read the folder");
  while (true) {
    const ssize_t count = ::getdents64(folder.get(), buffer.data(), buffer.size());
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return file_error(errno, "read the folder");
    if (count == 0) break;
    if (static_cast<std::size_t>(count) + 2 * KiB > buffer.size() && buffer.size() < kListingBufferMax) {
      buffer = Buffer(4 * buffer.size());
      names.clear();
      if (::lseek(folder.get(), 0, SEEK_SET) != 0) return file_error(errno, "read the folder");
    } else {
      append_names(buffer.span().first(static_cast<std::size_t>(count)), names);
    }
  }
  std::ranges::sort(names);
  names.erase(std::unique(names.begin(), names.end()), names.end());
  return names;
}

Result<std::vector<std::string>> read_names(const FolderTree& tree, std::string_view path) {
  TRY(const FileHandle folder, tree.open(path, O_RDONLY | O_DIRECTORY));
  return read_names(folder);
}

Result<std::vector<Entry>> read_entries(const FolderTree& tree, const FileHandle& folder) {
  // An entry that disappears may have been renamed, so the names are read again. Later rounds look only at the new ones.
  std::vector<Entry> known;
  for (int round = 0; round < kListingRoundsMax; ++round) {
    TRY(std::vector<std::string> names, read_names(folder));
    std::vector<Entry> entries;
    entries.reserve(names.size());
    auto old = known.begin();
    for (std::string& name : names) {
      while (old != known.end() && old->name < name) ++old;
      if (old != known.end() && old->name == name) {
        entries.push_back(std::move(*old++));
      } else if (Result<Entry> entry = read_entry(tree, folder, std::move(name))) {
        entries.push_back(*std::move(entry));
      } else if (entry.error().code != Errc::conflict) {
        return entry.error();
      }
    }
    if (entries.size() == names.size()) return entries;
    known = std::move(entries);
  }
  return Error(Errc::conflict, "The folder keeps changing while it is read.");
}

}  // namespace gabion::sync
