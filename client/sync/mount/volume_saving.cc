// Changes of a file's bytes. A file whose save has failed is marked, so that it does not replace the whole one on the server.
#include <unistd.h>

#include <cerrno>
#include <thread>
#include <tuple>
#include <utility>

#include "client/sync/mount/volume.h"

namespace gabion::sync::mount {
namespace {

constexpr Duration kRoomCheckInterval = std::chrono::milliseconds(100);
constexpr Duration kEngineLag = std::chrono::seconds(5);  // until it has noticed a change, or repeats an upload

}  // namespace

// Damage must not be uploaded as part of an edit.
Result<> Volume::make_writable(Lock& lock, Inode inode, const Waiter* waiter) {
  if (open_.at(inode).verdicts == 0) TRY_OK(verify(lock, inode, waiter));
  while (open_.at(inode).blocks) TRY_OK(make_local(lock, inode, waiter));
  return {};
}

Result<Row> Volume::begin_write(Inode inode) {
  TRY(Row row, row_of(inode));
  if (!row.has_source()) return row;
  row.source = {};
  row.backing = Backing::unknown;
  ::unlink(sums_path(inode).c_str());
  if (is_open(inode)) open_.at(inode).sums.reset();
  catalog_->put(row);
  record_name(row);
  TRY_OK(catalog_->commit());
  return row;
}

Result<> Volume::end_write(Row row, std::uint64_t size) {
  const OpenFile& file = open_.at(row.inode);
  const Backing before = row.backing;
  const bool is_incomplete = file.was_incomplete || file.failed_at;
  row.backing = is_incomplete ? Backing::incomplete : file.is_rewritten ? Backing::rewriting : Backing::unknown;
  row.size = size;
  row.mtime_ns = row.ctime_ns = now_ns();
  catalog_->put(row);
  note_change(row.parent);
  return row.backing == before ? catalog_->state() : catalog_->commit();
}

void Volume::end_rewrite(Inode inode) {
  std::optional<Row> row = catalog_->get(inode);
  if (!row || row->backing != Backing::rewriting) return;
  row->backing = Backing::unknown;
  catalog_->put(*row);
  std::ignore = catalog_->commit();  // the catalog keeps its failure
}

// A file that still has its source is untouched.
void Volume::note_failed_write(Inode inode, std::uint64_t offset) {
  const std::optional<Row> row = catalog_->get(inode);
  if (!row || row->has_source()) return;
  std::optional<std::uint64_t>& failed_at = open_.at(inode).failed_at;
  failed_at = std::min(failed_at.value_or(offset), offset);
  std::ignore = end_write(*row, row->size);
}

Result<> Volume::try_write(Lock& lock, Inode inode, std::uint64_t offset, ByteView bytes, const Waiter* waiter) {
  TRY_OK(make_writable(lock, inode, waiter));
  TRY_OK(make_room(bytes.size()));
  TRY(const Row row, begin_write(inode));
  OpenFile& file = open_.at(inode);
  if (Result<> written = write_exactly(file.local.get(), offset, bytes); !written) {
    std::ignore = ::ftruncate(file.local.get(), static_cast<off_t>(row.size));
    return written;
  }
  if (file.failed_at && offset <= *file.failed_at && *file.failed_at < offset + bytes.size()) file.failed_at.reset();
  return end_write(row, std::max(row.size, offset + bytes.size()));
}

void Volume::set_engine_busy(bool is_busy) {
  engine_busy_until_ = is_busy ? TimePoint::max() : std::min(engine_busy_until_, clock().now() + kEngineLag);
}

// Whether there are files that can be evicted once the server has them.
bool Volume::has_uploads_pending() {
  const auto may_go = [&](const Row& row) { return !row.is_pinned && !row.is_half_saved() && !has_writer(row.inode); };
  for (auto page = catalog_->shelved(Shelf::unsynced, {}); !page.empty();
       page = catalog_->shelved(Shelf::unsynced, page.back())) {
    if (std::ranges::any_of(page, may_go)) return true;
  }
  return false;
}

Result<> Volume::write(Lock& lock, Inode inode, std::uint64_t offset, ByteView bytes, const Waiter* waiter) {
  const TimePoint noticed_at = clock().now() + kEngineLag;
  const auto expects_room = [&] {
    return options_.may_evict && clock().now() < std::max(engine_busy_until_, noticed_at) && has_uploads_pending();
  };
  Result<> written = try_write(lock, inode, offset, bytes, waiter);
  while (!written && written.error().code == Errc::exhausted && expects_room()) {
    if (waiter == nullptr) return Error(Errc::would_block, {});
    ++open_.at(inode).writes_waiting;
    lock.unlock();
    std::this_thread::sleep_for(kRoomCheckInterval);
    const bool is_cancelled = waiter->is_cancelled();
    lock.lock();
    --open_.at(inode).writes_waiting;
    written = is_cancelled ? Error(Errc::cancelled, "The write was interrupted.") : try_write(lock, inode, offset, bytes, waiter);
  }
  if (!written && written.error().code != Errc::would_block) note_failed_write(inode, offset);
  return written;
}

Result<> Volume::resize(Lock& lock, Inode inode, std::uint64_t size, const Waiter* waiter) {
  TRY(Row row, row_of(inode));
  if (size == 0 && !row.is_local) {
    TRY_OK(make_room_for_entry());
    TRY_OK(replace_blocks(row, {}));
  }
  if (size != 0) TRY_OK(make_writable(lock, inode, waiter));
  TRY(row, begin_write(inode));
  OpenFile& file = open_.at(inode);
  if (::ftruncate(file.local.get(), static_cast<off_t>(size)) != 0) {
    Error error = file_error(errno, "resize the file");
    TRY_OK(end_write(row, row.size));
    return error;
  }
  file.is_rewritten |= size == 0 && row.size != 0;
  if (size == 0 && std::exchange(file.was_incomplete, false)) file.failed_at = 0;
  if (file.failed_at) file.failed_at = std::min(*file.failed_at, size);
  return end_write(row, size);
}

}  // namespace gabion::sync::mount
