// BlockFile has the cached blocks of one placeholder: a sparse file of the placeholder's size, followed by a table of checksums.
// Every read is verified, so the file needs no syncing, and damage only costs a fetch. Not thread-safe.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>

#include "client/sync/platform/linux/descriptor.h"

namespace gabion::sync::mount {

inline constexpr std::uint64_t kBlockBytes = 128 * KiB;

class BlockFile {
 public:
  // The file is created by the first store(). Blocks that were stored with another `seal` do not count.
  BlockFile(std::string path, std::uint64_t size, std::uint32_t seal);

  std::uint64_t size() const { return size_; }
  std::uint64_t count() const { return (size_ + kBlockBytes - 1) / kBlockBytes; }
  std::size_t length_of(std::uint64_t block) const { return std::min(kBlockBytes, size_ - block * kBlockBytes); }

  // Does not verify it.
  bool has(std::uint64_t block) const { return slot(block + 1) != 0; }
  // `out` has the block's length. False if it is absent or damaged.
  bool load(std::uint64_t block, MutableBytes out) const;
  Result<> store(std::uint64_t block, ByteView bytes);
  // False if earlier blocks came with another ETag.
  bool accept_etag(std::string_view etag);

 private:
  std::uint32_t slot(std::uint64_t number) const;
  Result<> set_slot(std::uint64_t number, std::uint32_t value);
  std::uint32_t checksum(std::uint64_t number, ByteView bytes) const;

  const std::string path_;
  const std::uint64_t size_;
  const std::uint32_t seal_;
  FileHandle file_;
  std::uint32_t etag_;  // its checksum, which is slot 0
};

}  // namespace gabion::sync::mount
