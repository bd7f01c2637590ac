// Eviction, and the other ways in which the volume gives space back.
#include <fcntl.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cerrno>

#include "client/sync/mount/volume.h"
#include "client/sync/platform/drive_space.h"

namespace gabion::sync::mount {
namespace {

constexpr std::uint64_t kSavingRoomMax = 10 * GiB;
constexpr std::uint64_t kSpareBytesPerBallast = 8;
constexpr std::uint64_t kSpareBytesPerLog = 3;  // above the 16 MiB at which the catalog checkpoints and reuses its log

}  // namespace

std::uint64_t Volume::free_bytes() const {
  struct statvfs drive{};
  return ::fstatvfs(files_.get(), &drive) == 0 ? drive.f_bavail * drive.f_frsize : 0;
}

std::uint64_t Volume::reserve_bytes() const {
  struct statvfs drive{};
  const std::uint64_t total = ::fstatvfs(files_.get(), &drive) == 0 ? drive.f_blocks * drive.f_frsize : 0;
  return std::max(options_.spare_bytes, DriveSpace{total}.reserve());
}

// Nothing is evicted offline, so the cache leaves half of the room for what the user saves then.
std::uint64_t Volume::cache_limit() const {
  const std::uint64_t reserve = reserve_bytes();
  const std::uint64_t room = std::max(free_bytes() + catalog_->total(Shelf::cached).bytes, reserve) - reserve;
  return std::min(options_.cache_bytes, room - std::min(room / 2, kSavingRoomMax));
}

void Volume::evict(Row row) {
  // After a power cut, the row must say where the bytes are.
  if (has_new_seals_ && !flush()) return;
  ::unlink((row.is_local ? local_path(row.inode) : blocks_path(row.inode)).c_str());
  if (row.is_local) ::unlink(sums_path(row.inode).c_str());
  row.is_local = false;
  row.block_bytes = 0;
  catalog_->put(row);
}

bool Volume::evict_until(const std::function<bool()>& is_enough) {
  if (is_enough()) return true;
  if (!options_.may_evict) return false;
  for (auto page = catalog_->shelved(Shelf::cached, {}); !page.empty(); page = catalog_->shelved(Shelf::cached, page.back())) {
    for (const Row& row : page) {
      if (!is_open(row.inode)) evict(row);
      if (is_enough()) return true;
    }
  }
  return false;
}

Result<QueueSize> Volume::evict_below(const Row& top) {
  QueueSize staying;
  for (const Inode inode : catalog_->subtree(top)) {
    TRY(const Row row, row_of(inode));
    if (row.shelf() == Shelf::cached && !is_open(inode)) {
      evict(row);
    } else if (row.shelf() == Shelf::cached || row.shelf() == Shelf::unsynced) {
      staying = {staying.items + 1, staying.bytes + (row.is_local ? row.size : row.block_bytes)};
    }
  }
  TRY_OK(flush());
  return staying;
}

Result<> Volume::make_room(std::uint64_t bytes) {
  const std::uint64_t needed = options_.spare_bytes + bytes;
  const auto fits = [&] { return free_bytes() >= needed; };
  if (fits()) return {};
  if (free_bytes() < options_.spare_bytes / 2 && std::exchange(has_ballast_, false)) ::unlink(ballast_path().c_str());
  TRY_OK(delete_nameless());
  const bool is_in_vain = bytes != 0 && free_bytes() + catalog_->total(Shelf::cached).bytes < needed;
  if (is_in_vain || !evict_until(fits)) return file_error(ENOSPC, "keep the file on this computer");
  return {};
}

Result<> Volume::make_room_for_download(std::uint64_t bytes) {
  return make_room(bytes <= kSmallEntryBytes ? bytes : bytes + reserve_bytes() - options_.spare_bytes);
}

Result<> Volume::make_room_for_entry() { return free_bytes() >= options_.spare_bytes / 2 ? Result<>() : make_room(0); }

Result<> Volume::delete_nameless() {
  std::vector<Inode> inodes = catalog_->children(kUnlinked);
  std::ranges::copy(catalog_->children(kSuperseded), std::back_inserter(inodes));
  std::erase_if(inodes, [&](Inode inode) { return is_open(inode); });
  if (inodes.empty()) return {};
  TRY_OK(flush());
  for (const Inode inode : inodes) {
    ::unlink(local_path(inode).c_str());
    ::unlink(blocks_path(inode).c_str());
    ::unlink(sums_path(inode).c_str());
    catalog_->erase(inode);
  }
  changed_directories_.insert(directory() + "/files");
  return {};
}

Result<> Volume::clean_up() {
  std::erase_if(left_pins_, [now = clock().now()](const auto& pin) { return pin.second < now; });
  // The ballast lets the databases work when other programs have filled the drive.
  if (make_room(0) && !std::exchange(has_ballast_, true)) {
    const FileHandle ballast(::open(ballast_path().c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
    ::fallocate(ballast.get(), 0, 0, static_cast<off_t>(options_.spare_bytes / kSpareBytesPerBallast));
    // A program that keeps writing takes the released ballast too, and the user must still be able to delete files.
    // SQLite holds no POSIX lock on its log, so closing this descriptor releases none.
    const FileHandle log(::open((catalog_path() + "-wal").c_str(), O_WRONLY | O_CLOEXEC));
    ::fallocate(log.get(), FALLOC_FL_KEEP_SIZE, 0, static_cast<off_t>(options_.spare_bytes / kSpareBytesPerLog));
  }
  TRY_OK(delete_nameless());
  evict_until([&] { return catalog_->total(Shelf::cached).bytes <= cache_limit(); });
  return catalog_->commit();
}

}  // namespace gabion::sync::mount
