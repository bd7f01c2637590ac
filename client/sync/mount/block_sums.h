// BlockSums are the CRC-32C of each block of a local file that the server has. Not thread-safe.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/sync/mount/block_file.h"

namespace gabion::sync::mount {

class BlockSums {
 public:
  // Absent unless the stored form is intact, and of a file of this size.
  static std::optional<BlockSums> load(const std::string& path, std::uint64_t size);
  // May fail in silence: they can be computed again.
  void save(const std::string& path) const;

  // Offset 0 starts over. Other bytes count only if they follow the last ones.
  void add(std::uint64_t offset, ByteView bytes);
  std::uint64_t size() const { return size_; }
  // False if a block of the range, which is within size(), is unreadable or differs.
  bool read(int file, std::uint64_t offset, MutableBytes out) const;
  bool operator==(const BlockSums&) const = default;

 private:
  std::vector<std::uint32_t> sums_;
  std::uint64_t size_ = 0;
};

}  // namespace gabion::sync::mount
