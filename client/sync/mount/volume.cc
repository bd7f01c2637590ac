// The volume's tree.
#include "client/sync/mount/volume.h"

#include <fcntl.h>
#include <sys/eventfd.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <cerrno>

#include "client/sync/names.h"
#include "common/text.h"

namespace gabion::sync::mount {

std::int64_t Volume::now_ns() {
  constexpr std::int64_t kMicroNs = 1000;
  return static_cast<std::int64_t>(clock().wall()) * kMicroNs + ++ticks_ % kMicroNs;
}

Stamp Volume::stamp_of(const Row& row) const {
  const Identity identity{static_cast<std::uint64_t>(row.inode), catalog_->identity()};
  if (row.is_folder()) return {identity, 0, 0, {}};
  return {identity, row.size, row.ctime_ns, {row.mtime_ns, (row.mode & S_IXUSR) != 0}};
}

Result<Row> Volume::row_of(Inode inode) {
  std::optional<Row> row = catalog_->get(inode);
  TRY_OK(catalog_->state());
  if (!row) return changed_meanwhile();
  return *std::move(row);
}

Row Volume::new_row(std::uint32_t mode) {
  Row row;
  row.inode = catalog_->new_inode();
  row.mode = mode;
  row.atime_ns = row.mtime_ns = row.ctime_ns = now_ns();
  row.used = catalog_->next_use();
  return row;
}

void Volume::touch_folder(Inode folder) {
  std::optional<Row> row = catalog_->get(folder);
  if (!row) return;
  row->mtime_ns = row->ctime_ns = now_ns();
  catalog_->put(*row);
}

// Not every file system has extended attributes.
void Volume::record_name(const Row& row) const {
  if (row.is_local) ::setxattr(local_path(row.inode).c_str(), kNameAttribute, row.name.data(), row.name.size(), 0);
}

// An editor's save and a conflict both take a file away before its successor comes.
void Volume::leave_pin(const Row& row) {
  constexpr std::chrono::minutes kSuccessorWait(1);
  if (!row.is_pinned) return;
  if (const auto folder = catalog_->get(row.parent); folder && !folder->is_pinned) {
    left_pins_[{row.parent, row.name}] = clock().now() + kSuccessorWait;
  }
}

void Volume::link(Row& row, Inode parent, std::string name) {
  leave_pin(row);
  const Inode former = std::exchange(row.parent, parent);
  row.name = std::move(name);
  row.ctime_ns = now_ns();
  catalog_->put(row);
  record_name(row);
  touch_folder(parent);
  note_change(former);
  if (former != parent) touch_folder(former);
  const std::optional<Row> entered = former == parent ? std::nullopt : catalog_->get(parent);
  if (left_pins_.erase({parent, row.name}) != 0 || (entered && entered->is_pinned)) {
    row.is_pinned = true;
    set_pinned(row, true);
  }
}

// Its bytes stay until that is durable.
void Volume::unlink(Row row, Inode parent) {
  leave_pin(row);
  touch_folder(row.parent);
  note_change(row.parent);
  if (!is_open(row.inode) && !row.is_local && row.block_bytes == 0) return catalog_->erase(row.inode);
  row.parent = parent;
  row.backing = Backing::unknown;
  row.ctime_ns = now_ns();
  catalog_->put(row);
}

void Volume::note_engine_move() {
  constexpr std::chrono::milliseconds kTickMargin(30);
  names_stale_until_ = clock().now() + kKernelCacheTime + kTickMargin;
}

Duration Volume::expire_stale_names() {
  if (!names_stale_until_) return Duration::max();
  const Duration left = *names_stale_until_ - clock().now();
  if (left > Duration::zero()) return left;
  names_stale_until_.reset();
  return Duration::zero();
}

void Volume::set_aside(Row row, std::string_view path) {
  const auto free_name = [&](Inode folder, std::string_view wanted) {
    std::string name(wanted);
    for (Inode label = row.inode; catalog_->child(folder, name); ++label)
      name = labelled_name(wanted, false, std::to_string(label));
    return name;
  };
  Inode folder = kRootInode;
  const std::vector<std::string_view> names = split(path, '/');
  for (const std::string_view name : std::span(names).first(names.size() - 1)) {
    std::optional<Row> next = catalog_->child(folder, name);
    if (!next || !next->is_folder()) link(next.emplace(new_row(S_IFDIR | S_IRWXU)), folder, free_name(folder, name));
    folder = next->inode;
  }
  row.backing = Backing::unknown;
  link(row, folder, free_name(folder, names.back()));
  note_engine_move();
  set_pinned(row, false);
}

void Volume::set_pinned(const Row& top, bool is_pinned) {
  for (const Inode inode : catalog_->subtree(top)) {
    std::optional<Row> row = catalog_->get(inode);
    if (!row) continue;
    row->is_pinned = is_pinned;
    catalog_->put(*row);
  }
}

void Volume::note_change(Inode folder) {
  if (folder < kRootInode) return;
  if (changes_.empty()) signal();
  changes_.insert(folder);
}

void Volume::signal() const { ::eventfd_write(signals_.get(), 1); }

Result<> Volume::flush() {
  for (const std::string& path : std::exchange(changed_directories_, {})) {
    const FileHandle folder(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!folder || ::fsync(folder.get()) != 0) catalog_->fail(std::generic_category().message(errno));
  }
  has_new_seals_ = false;
  return catalog_->flush();
}

}  // namespace gabion::sync::mount
