// The bytes of the volume's files.
#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>

#include "client/sync/mount/volume.h"

namespace gabion::sync::mount {
namespace {

constexpr std::size_t kProgramsMax = 256;

Result<> set_modification_time(const std::string& path, timespec time) {
  const timespec times[] = {{0, UTIME_OMIT}, time};
  if (::utimensat(AT_FDCWD, path.c_str(), times, 0) != 0) return file_error(errno, "write to the cache");
  return {};
}

Result<> set_seal(const std::string& path, const Row& row) {
  return set_modification_time(path, {row.seal % kSealSecondsMax, 0});
}

// Also creates the file of an empty placeholder.
Result<> sync_blocks(const std::string& path, bool is_empty) {
  const FileHandle file(::open(path.c_str(), O_RDWR | O_CLOEXEC | (is_empty ? O_CREAT : 0), 0600));
  if (!file || ::fdatasync(file.get()) != 0) return file_error(errno, "write to the cache");
  return {};
}

}  // namespace

std::string Volume::local_path(Inode inode) const { return fmt::format("{}/files/{}", directory(), inode); }
std::string Volume::blocks_path(Inode inode) const { return fmt::format("{}/blocks/{}", directory(), inode); }
std::string Volume::sums_path(Inode inode) const { return fmt::format("{}/sums/{}", directory(), inode); }

std::uint64_t Volume::measure_blocks(Inode inode) const {
  struct stat status{};
  if (::stat(blocks_path(inode).c_str(), &status) != 0) return 0;
  return std::max<std::uint64_t>(status.st_blocks * S_BLKSIZE, 1);
}

Result<> Volume::open_local(Inode inode, OpenFile& file) {
  file.local = FileHandle(::open(local_path(inode).c_str(), O_RDWR | O_CLOEXEC));
  if (file.local) return {};
  const int cause = errno;
  if (cause == ENOENT) catalog_->fail("one of its files was deleted");  // the next start recovers
  return file_error(cause, "open the file");
}

Result<> Volume::acquire(Row row, Use use) {
  const Inode inode = row.inode;
  if (!is_open(inode)) {
    TRY_OK(check_presence(row));
    OpenFile file;
    if (row.is_local) {
      TRY_OK(open_local(inode, file));
    } else {
      file.blocks = std::make_shared<BlockReader>(BlockFile(blocks_path(inode), row.size, row.seal), supply_for(inode));
    }
    open_.emplace(inode, std::move(file));
  }
  OpenFile& file = open_.at(inode);
  // Another program does not know what is missing, so it must write the whole file again.
  if (use == Use::write && file.writers == 0) file.was_incomplete = row.backing == Backing::incomplete;
  ++file.handles;
  file.writers += use == Use::write ? 1 : 0;
  return {};
}

void Volume::release(Inode inode, Use use) {
  OpenFile& file = open_.at(inode);
  file.writers -= use == Use::write ? 1 : 0;
  if (use == Use::write && file.writers == 0) {
    end_rewrite(inode);
    file.is_rewritten = false;
    file.failed_at.reset();
  }
  if (--file.handles > 0) return;
  if (file.blocks && !file.blocks->retire()) ::unlink(blocks_path(inode).c_str());
  open_.erase(inode);
  std::optional<Row> row = catalog_->get(inode);
  if (!row) return;
  if (!row->is_local) row->block_bytes = measure_blocks(inode);
  if (row->shelf() != Shelf::none && !is_drive_full()) row->used = catalog_->next_use();
  catalog_->put(*row);
}

bool Volume::has_writer(Inode inode) const { return is_open(inode) && open_.at(inode).writers > 0; }

BlockReader::Supply Volume::supply_for(Inode inode) {
  const auto find_source = [this, inode]() -> Result<Source> {
    const Lock held = lock();
    TRY(Row row, open_placeholder(inode));
    return std::move(row.source);
  };
  const auto admit_bytes = [this, inode](std::uint64_t bytes, bool must_store) {
    const Lock held = lock();
    return admit(inode, bytes, must_store);
  };
  return {services_.fetcher, services_.spawn, find_source, admit_bytes};
}

Result<Row> Volume::open_placeholder(Inode inode) {
  if (!is_open(inode) || !open_.at(inode).blocks) return Error(Errc::cancelled, "The file was closed.");
  return row_of(inode);
}

Result<bool> Volume::admit(Inode inode, std::uint64_t bytes, bool must_store) {
  TRY(Row row, open_placeholder(inode));
  if (fetched_.size() >= kProgramsMax) {
    fetched_.erase(std::ranges::min_element(fetched_, {}, &decltype(fetched_)::value_type::second));
  }
  fetched_[open_.at(inode).program] += bytes;
  const auto fits = [&] { return catalog_->total(Shelf::cached).bytes + bytes <= cache_limit(); };
  if (must_store) {
    TRY_OK(make_room(bytes));
  } else if (row.backing != Backing::server || !evict_until(fits) || !make_room(bytes)) {
    return false;
  }
  row.block_bytes = std::min(row.block_bytes + bytes, row.size);
  catalog_->put(row);
  return true;
}

Result<std::size_t> Volume::read(Lock& lock, Inode inode, std::uint64_t offset, MutableBytes out, const Waiter* waiter) {
  TRY(const Row row, row_of(inode));
  const MutableBytes part = out.first(std::min<std::uint64_t>(out.size(), row.size - std::min(offset, row.size)));
  OpenFile& file = open_.at(inode);
  if (row.is_local && row.has_source()) {
    if (const auto& sums = sums_of(row); sums && sums->read(file.local.get(), offset, part)) return part.size();
    TRY_OK(verify(lock, inode, waiter));
    return read(lock, inode, offset, out, waiter);
  }
  if (row.is_local) {
    TRY_OK(read_exactly(file.local.get(), offset, part));
    return part.size();
  }
  if (waiter != nullptr) file.program = waiter->program;
  const std::shared_ptr<BlockReader> blocks = file.blocks;
  lock.unlock();
  const Result<> fetched = blocks->read(offset, part, waiter);
  lock.lock();
  if (!file.blocks) return read(lock, inode, offset, out, waiter);  // it has become local
  if (!fetched) return fetched.error();
  return part.size();
}

Result<> Volume::adopt(Row& row, const std::string& from) {
  const std::string path = local_path(row.inode);
  if (from.empty()) {
    TRY_OK(write_small_file(AT_FDCWD, path.c_str(), ""));
  } else if (std::rename(from.c_str(), path.c_str()) != 0) {
    return errno_error(errno, "Cannot rename", from);
  }
  changed_directories_.insert(directory() + "/files");
  if (!from.empty()) changed_directories_.insert(from.substr(0, from.rfind('/')));
  row.is_local = true;
  row.block_bytes = 0;
  return {};
}

Result<> Volume::seal(Row& row, Source source) {
  row.set_source(std::move(source));
  has_new_seals_ = true;
  return set_seal(local_path(row.inode), row);
}

Result<> Volume::make_local(Lock& lock, Inode inode, const Waiter* waiter) {
  OpenFile& file = open_.at(inode);
  const std::shared_ptr<BlockReader> blocks = file.blocks;
  if (!blocks) return {};
  if (waiter == nullptr) return Error(Errc::would_block, {});
  TRY(Row row, row_of(inode));
  TRY_OK(make_room(row.size - std::min(row.size, row.block_bytes)));
  file.program = waiter->program;
  lock.unlock();
  BlockSums sums;
  Result<> fetched = blocks->complete(*waiter, sums);
  if (fetched) fetched = sync_blocks(blocks_path(inode), row.size == 0);
  lock.lock();
  if (!file.blocks) return {};
  if (!fetched) return fetched;
  TRY(row, row_of(inode));
  keep_sums(row, sums);
  ++file.verdicts;
  TRY_OK(replace_blocks(std::move(row), blocks_path(inode)));
  // A power cut must not bring the checksums back at its end. On some file systems, that sync breaks the seal.
  TRY_OK(sync(lock, inode));
  TRY(row, row_of(inode));
  if (row.has_source()) TRY_OK(set_seal(local_path(inode), row));
  return unseal_if_stranded(inode);
}

void Volume::make_local_together(Lock& lock, const std::vector<Row>& rows) {
  if (!make_room_for_download(rows.size() * kBatchDownloadBytesMax)) return;
  std::vector<Fetcher::SmallFile> files;
  files.reserve(rows.size());
  for (const Row& row : rows) files.push_back({catalog_->path_of(row), row.source.digest});
  const auto path_of = [&](const Row& row) { return fmt::format("{}/downloads/{}.pin", directory(), row.inode); };
  lock.unlock();
  const auto contents = services_.fetcher.fetch_together(files);
  std::vector<const Row*> written;
  for (std::size_t i = 0; i < rows.size(); ++i) {
    if (contents[i] && write_small_file(AT_FDCWD, path_of(rows[i]).c_str(), *contents[i])) written.push_back(&rows[i]);
  }
  const bool is_durable = !written.empty() && ::syncfs(files_.get()) == 0;
  lock.lock();
  for (const Row* const fetched : written) {
    Row row = *fetched;
    const std::string path = path_of(row);
    if (is_durable && !is_open(row.inode) && catalog_->get(row.inode) == row && set_seal(path, row) && adopt(row, path)) {
      fetched_[Waiter().program] += row.size;
      catalog_->put(row);
    } else {
      ::unlink(path.c_str());
    }
  }
}

Result<> Volume::unseal_if_stranded(Inode inode) {
  TRY(const Row row, row_of(inode));
  if (!row.is_local || row.backing != Backing::stranded) return {};
  TRY_OK(begin_write(inode));
  const std::int64_t mtime_ns = std::max(row.mtime_ns, kSealSecondsMax * kSecondNs);
  return set_modification_time(local_path(inode), timespec_of(mtime_ns));
}

// An open placeholder becomes the local file `from`, or an empty one. There is no way back, so a failure is final.
Result<> Volume::replace_blocks(Row row, const std::string& from) {
  OpenFile& file = open_.at(row.inode);
  std::exchange(file.blocks, nullptr)->retire();
  const Result<> replaced = [&]() -> Result<> {
    if (from.empty()) {
      ::unlink(blocks_path(row.inode).c_str());
    } else {
      if (::truncate(from.c_str(), static_cast<off_t>(row.size)) != 0) return file_error(errno, "write to the cache");
      TRY_OK(set_seal(from, row));
    }
    TRY_OK(adopt(row, from));
    return open_local(row.inode, file);
  }();
  if (!replaced) catalog_->fail(replaced.error().message);
  catalog_->put(row);
  return catalog_->state();
}

Result<> Volume::sync(Lock& lock, Inode inode) {
  const int file = open_.at(inode).local.get();
  if (file < 0) return catalog_->state();
  lock.unlock();
  const int cause = ::fsync(file) == 0 ? 0 : errno;
  lock.lock();
  if (cause != 0) catalog_->fail(std::generic_category().message(cause));
  return catalog_->state();
}

}  // namespace gabion::sync::mount
