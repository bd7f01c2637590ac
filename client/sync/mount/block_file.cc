#include "client/sync/mount/block_file.h"

#include <fcntl.h>

#include <cerrno>

#include "common/crypto/crc.h"

namespace gabion::sync::mount {

BlockFile::BlockFile(std::string path, std::uint64_t size, std::uint32_t seal)
    : path_(std::move(path)), size_(size), seal_(seal), file_(::open(path_.c_str(), O_RDWR | O_CLOEXEC)), etag_(slot(0)) {}

// Never 0, which marks an absent block.
std::uint32_t BlockFile::checksum(std::uint64_t number, ByteView bytes) const {
  return std::max(crc32c(seal_ + static_cast<std::uint32_t>(number), bytes), 1U);
}

std::uint32_t BlockFile::slot(std::uint64_t number) const {
  std::uint32_t value = 0;
  return file_ && read_exactly(file_.get(), size_ + number * sizeof value, std::as_writable_bytes(std::span(&value, 1))) ? value
                                                                                                                         : 0;
}

Result<> BlockFile::set_slot(std::uint64_t number, std::uint32_t value) {
  return write_exactly(file_.get(), size_ + number * sizeof value, std::as_bytes(std::span(&value, 1)));
}

bool BlockFile::load(std::uint64_t block, MutableBytes out) const {
  const std::uint32_t expected = slot(block + 1);
  return expected != 0 && read_exactly(file_.get(), block * kBlockBytes, out) && checksum(block + 1, out) == expected;
}

Result<> BlockFile::store(std::uint64_t block, ByteView bytes) {
  if (!file_) file_ = FileHandle(::open(path_.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (!file_) return file_error(errno, "write to the cache");
  if (etag_ != 0) TRY_OK(set_slot(0, etag_));
  TRY_OK(write_exactly(file_.get(), block * kBlockBytes, bytes));
  return set_slot(block + 1, checksum(block + 1, bytes));
}

bool BlockFile::accept_etag(std::string_view etag) {
  const std::uint32_t given = checksum(0, as_bytes(etag));
  if (etag_ == 0) etag_ = given;
  return etag_ == given;
}

}  // namespace gabion::sync::mount
