// The engine's view of the tree. virtual_transfers.cc has its reads and downloads.
#include "client/sync/mount/virtual_files.h"

#include <sys/eventfd.h>

#include <cerrno>

#include "client/sync/names.h"

namespace gabion::sync::mount {
namespace {

constexpr Duration kSignalPause = std::chrono::milliseconds(50);

void apply_attributes(Attributes attributes, Row& row) {
  constexpr std::uint32_t kReadBits = 0444, kExecuteBits = 0111;
  row.mtime_ns = attributes.mtime_ns;
  row.mode = attributes.executable ? row.mode | S_IXUSR | (row.mode & kReadBits) >> 2 : row.mode & ~kExecuteBits;
}

}  // namespace

Result<Identity> VirtualFiles::check_root() {
  const Volume::Lock lock = volume_.lock();
  TRY_OK(catalog_.state());
  return Identity{kRootInode, catalog_.identity()};
}

Result<Row> VirtualFiles::find(const Seen& seen) {
  std::optional<Row> row = catalog_.resolve(seen.path);
  TRY_OK(catalog_.state());
  if (!row || (!seen.path.empty() && volume_.stamp_of(*row) != seen.stamp)) return changed_meanwhile();
  return *std::move(row);
}

Result<Row> VirtualFiles::find_unwritten(const Seen& seen) {
  TRY(Row row, find(seen));
  if (volume_.has_writer(row.inode)) return being_written();
  return row;
}

Result<Inode> VirtualFiles::free_place(const Seen& parent, const std::string& name) {
  if (!is_valid_name(name) || (parent.path.empty() && name == kPrivateFolder)) return file_error(EINVAL, "use the name");
  TRY(const Row folder, find(parent));
  if (catalog_.child(folder.inode, name)) return file_error(EEXIST, "use the name");
  return folder.inode;
}

Result<std::vector<Entry>> VirtualFiles::list(const Seen& folder, Key key) {
  const Volume::Lock lock = volume_.lock();
  TRY(const Row row, find(folder));
  watches_[row.inode] = key;
  std::vector<Entry> entries;
  catalog_.for_children(row.inode, [&](Row child) {
    if (row.inode == kRootInode && child.name == kPrivateFolder) return;
    const Stamp stamp = volume_.stamp_of(child);
    const Kind kind = child.is_folder() ? Kind::folder : Kind::file;
    entries.push_back({std::move(child.name), kind, Skip::none, false, stamp});
  });
  TRY_OK(catalog_.state());
  return entries;
}

LocalChanges VirtualFiles::take_changes() {
  const Volume::Lock lock = volume_.lock();
  LocalChanges changes;
  for (const Inode folder : volume_.take_changes()) {
    const auto watch = watches_.find(folder);
    if (watch == watches_.end()) continue;
    changes.folders.push_back(watch->second);
    if (!catalog_.get(folder)) watches_.erase(watch);
  }
  return changes;
}

// A program that writes without a pause must not wake the engine for every write.
FolderWait VirtualFiles::tend() {
  eventfd_t count = 0;
  if (::eventfd_read(volume_.signals(), &count) == 0) return {kNoHandle, kSignalPause};
  const Volume::Lock lock = volume_.lock();
  return {volume_.signals(), volume_.expire_stale_names()};
}

Result<Stamp> VirtualFiles::finish_change(const Row& row) {
  // The scanner knows the engine's other changes, but must read new rules.
  if (row.name.starts_with(kSharedIgnoreFile)) volume_.note_change(row.parent);
  TRY_OK(catalog_.state());
  return volume_.stamp_of(row);
}

Result<Stamp> VirtualFiles::make_folder(const Seen& parent, const std::string& name) {
  const Volume::Lock lock = volume_.lock();
  TRY(const Inode folder, free_place(parent, name));
  Row row = volume_.new_row(S_IFDIR | 0755);
  volume_.link(row, folder, name);
  return finish_change(row);
}

Result<Stamp> VirtualFiles::place(const Staged& staged, Attributes attributes, const Seen& parent, const std::string& name) {
  const Volume::Lock lock = volume_.lock();
  TRY(const Inode folder, free_place(parent, name));
  TRY(Row row, take_staged(staged));
  apply_attributes(attributes, row);
  volume_.link(row, folder, name);
  return finish_change(row);
}

void VirtualFiles::displace(const Row& row, const std::string& path) {
  if (row.is_local && !row.has_source()) {
    volume_.set_aside(row, join_path(kTrashFolder, path));
  } else {
    volume_.unlink(row, kSuperseded);
  }
}

Result<Stamp> VirtualFiles::replace(const Staged& staged, Attributes attributes, const Seen& file) {
  const Volume::Lock lock = volume_.lock();
  TRY(const Row former, find_unwritten(file));
  TRY(Row row, take_staged(staged));
  row.parent = former.parent;
  row.mode = former.mode;
  row.is_pinned = former.is_pinned;
  apply_attributes(attributes, row);
  displace(former, file.path);
  volume_.link(row, former.parent, former.name);
  return finish_change(row);
}

Result<Stamp> VirtualFiles::set_attributes(const Seen& file, Attributes attributes) {
  const Volume::Lock lock = volume_.lock();
  TRY(Row row, find(file));
  apply_attributes(attributes, row);
  row.ctime_ns = volume_.now_ns();
  catalog_.put(row);
  return finish_change(row);
}

Result<Stamp> VirtualFiles::move(const Seen& entry, const Seen& parent, const std::string& name) {
  const Volume::Lock lock = volume_.lock();
  TRY(Row row, find(entry));
  TRY(const Inode folder, free_place(parent, name));
  if (catalog_.is_within(folder, row.inode)) return changed_meanwhile();
  volume_.link(row, folder, name);
  volume_.note_change(folder);
  volume_.note_engine_move();
  return finish_change(row);
}

Result<> VirtualFiles::remove(const Seen& entry) {
  const Volume::Lock lock = volume_.lock();
  TRY(const Row row, find_unwritten(entry));
  if (catalog_.has_children(row.inode)) return file_error(ENOTEMPTY, "remove the folder");
  displace(row, entry.path);
  return catalog_.state();
}

// No server has the bytes that a placeholder lacks.
Result<> VirtualFiles::set_aside(const Seen& file) {
  const Volume::Lock lock = volume_.lock();
  TRY(const Row row, find_unwritten(file));
  if (row.is_local || row.block_bytes >= row.size) {
    volume_.set_aside(row, join_path(kLeftOutFolder, file.path));
  } else {
    volume_.unlink(row, kSuperseded);
  }
  return catalog_.state();
}

Result<> VirtualFiles::flush() {
  const Volume::Lock lock = volume_.lock();
  return volume_.flush();
}

}  // namespace gabion::sync::mount
