// Local files that the drive or another program has changed. Blocks have checksums of their own.
#include <fcntl.h>

#include <cerrno>

#include "client/sync/mount/volume.h"
#include "client/sync/names.h"
#include "client/sync/remote/outline.h"

namespace gabion::sync::mount {
namespace {

bool has_real_digest(const Row& row) {
  return row.source.digest.size() >= remote::kSha256Bytes && !is_stand_in(row.source.digest);
}

// A file of one block is as quickly compared with its digest.
bool needs_sums(const Row& row) { return row.size > kBlockBytes || (row.has_source() && !has_real_digest(row)); }

// The sums are short if the file cannot be read to its end.
Result<BlockSums> scan_file(const std::string& path, std::uint64_t size, remote::Outliner* outliner, const Waiter* waiter) {
  const FileHandle file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file) return file_error(errno, "open the file");
  BlockSums sums;
  for (std::vector<std::byte> buffer; sums.size() < size; sums.add(sums.size(), buffer)) {
    if (waiter != nullptr && waiter->is_cancelled()) return Error(Errc::cancelled, "The read was interrupted.");
    buffer.resize(std::min(kBlockBytes, size - sums.size()));
    if (!read_exactly(file.get(), sums.size(), buffer)) break;
    if (outliner != nullptr) outliner->add(buffer);
  }
  return sums;
}

// Absent if the file is damaged. The digest has the last word; with neither it nor `known`, the file is taken as it is.
Result<std::optional<BlockSums>> sums_if_intact(const std::string& path, const Row& row, const std::optional<BlockSums>& known,
                                                const Waiter* waiter) {
  std::optional<remote::Outliner> outliner;
  if (!known && has_real_digest(row)) outliner.emplace(row.size);
  TRY(BlockSums sums, scan_file(path, row.size, outliner ? &*outliner : nullptr, waiter));
  const bool is_intact =
      sums.size() == row.size && (outliner ? outliner->finish().digest() == row.source.digest : !known || sums == *known);
  if (is_intact) return std::optional(std::move(sums));
  if (known && has_real_digest(row)) return sums_if_intact(path, row, std::nullopt, waiter);
  return std::optional<BlockSums>();
}

}  // namespace

Result<std::string> digest_of_file(const std::string& path, std::uint64_t size) {
  remote::Outliner outliner(size);
  TRY(const BlockSums sums, scan_file(path, size, &outliner, nullptr));
  if (sums.size() != size) return file_error(EIO, "read the file");
  return outliner.finish().digest();
}

void Volume::keep_sums(const Row& row, const BlockSums& sums) const {
  if (needs_sums(row) && sums.size() == row.size) sums.save(sums_path(row.inode));
}

const std::optional<BlockSums>& Volume::sums_of(const Row& row) {
  std::optional<BlockSums>& sums = open_.at(row.inode).sums;
  if (!sums && needs_sums(row)) sums = BlockSums::load(sums_path(row.inode), row.size);
  return sums;
}

// The server may have lost the file, so even damaged bytes are kept.
Result<> Volume::set_damaged_aside(Row& row, std::uint64_t size) {
  Row damaged = new_row(row.mode);
  damaged.size = size;
  TRY_OK(adopt(damaged, local_path(row.inode)));
  set_aside(damaged, join_path(kRecoveredFolder, labelled_name(row.name, false, "damaged")));
  row.is_local = false;
  catalog_->put(row);
  return flush();
}

Result<> Volume::check_presence(Row& row) {
  if (!row.is_local || !row.has_source() || is_open(row.inode)) return {};
  if (struct stat file{}; ::stat(local_path(row.inode).c_str(), &file) == 0) {
    const auto size = static_cast<std::uint64_t>(file.st_size);
    return size == row.size ? Result<>() : set_damaged_aside(row, size);
  }
  if (errno != ENOENT) return file_error(errno, "open the file");
  row.is_local = false;
  catalog_->put(row);
  return catalog_->state();
}

Result<> Volume::verify(Lock& lock, Inode inode, const Waiter* waiter) {
  TRY(const Row before, row_of(inode));
  OpenFile& file = open_.at(inode);
  if (!before.is_local) return {};
  if (!before.has_source()) {
    ++file.verdicts;
    return {};
  }
  if (waiter == nullptr && before.size > kBlockBytes) return Error(Errc::would_block, {});
  const int verdicts = file.verdicts;
  const std::optional<BlockSums> known = sums_of(before);  // NOLINT(performance-unnecessary-copy-initialization): it is unlocked
  lock.unlock();
  auto sums = sums_if_intact(local_path(inode), before, known, waiter);
  lock.lock();
  TRY(Row row, row_of(inode));
  if (file.verdicts != verdicts) return {};  // another caller came first
  if (row.ctime_ns != before.ctime_ns || !row.has_source()) return verify(lock, inode, waiter);
  TRY(file.sums, std::move(sums));
  ++file.verdicts;
  if (file.sums && file.sums != known) keep_sums(row, *file.sums);
  if (file.sums) return {};
  TRY_OK(set_damaged_aside(row, row.size));
  file.blocks = std::make_shared<BlockReader>(BlockFile(blocks_path(inode), row.size, row.seal), supply_for(inode));
  return {};
}

}  // namespace gabion::sync::mount
