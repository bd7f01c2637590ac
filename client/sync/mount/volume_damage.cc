// Local files that the drive or another program has changed. Blocks have checksums of their own.
#include <fcntl.h>

#include <cerrno>

#include "client/sync/mount/volume.h"
#include "client/sync/names.h"
#include "client/sync/remote/outline.h"

namespace gabion::sync::mount {
namespace {

constexpr std::uint64_t kVerifiedBytesMax = 256 * MiB;  // a write waits for it

bool is_verifiable(const Row& row) {
  const std::string& digest = row.source.digest;
  return row.is_local && row.size <= kVerifiedBytesMax && digest.size() >= remote::kSha256Bytes && !is_stand_in(digest);
}

Result<std::string> digest_of_file(const std::string& path, std::uint64_t size) {
  const FileHandle file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file) return file_error(errno, "open the file");
  remote::Outliner outliner(size);
  std::vector<std::byte> buffer;
  for (std::uint64_t offset = 0; offset < size; offset += buffer.size()) {
    buffer.resize(std::min<std::uint64_t>(kBlockBytes, size - offset));
    TRY_OK(read_exactly(file.get(), offset, buffer));
    outliner.add(buffer);
  }
  return outliner.finish().digest();
}

}  // namespace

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

// Damage must not be uploaded as part of an edit. A damaged file becomes a placeholder.
Result<> Volume::verify(Lock& lock, Inode inode, const Waiter* waiter) {
  TRY(const Row before, row_of(inode));
  if (!is_verifiable(before)) return {};
  if (waiter == nullptr) return Error(Errc::would_block, {});
  lock.unlock();
  const Result<std::string> digest = digest_of_file(local_path(inode), before.size);
  lock.lock();
  TRY(Row row, row_of(inode));
  OpenFile& file = open_.at(inode);
  if (file.is_verified || row.source.digest != before.source.digest) return {};  // another writer came first
  if (!digest) return digest.error();
  if (*digest == row.source.digest) return {};
  TRY_OK(set_damaged_aside(row, row.size));
  file.blocks = std::make_shared<BlockReader>(BlockFile(blocks_path(inode), row.size, row.seal), supply_for(inode));
  return {};
}

}  // namespace gabion::sync::mount
