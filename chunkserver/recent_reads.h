// RecentReads remembers which large ranges of a drive's shards were read lately, so that only those that are read again enter the
// page cache. It never forgets one of the last kRemembered, and takes about one in ten others for known. Thread-safe.
#pragma once

#include <bitset>
#include <cstdint>
#include <mutex>

#include "chunkserver/shard_store.h"

namespace gabion::chunkserver {

class RecentReads {
 public:
  static constexpr std::size_t kRemembered = 16384;  // ranges, usually of 1 MiB

  // Whether the range that starts here is known. If so, it counts as read again.
  bool refresh(const ShardKey& key, std::uint32_t offset) {
    const std::size_t bit = bit_of(key, offset);
    const std::lock_guard lock(mutex_);
    if (!newer_[bit] && !older_[bit]) return false;
    set(bit);
    return true;
  }

  void add(const ShardKey& key, std::uint32_t offset) {
    const std::lock_guard lock(mutex_);
    set(bit_of(key, offset));
  }

 private:
  static constexpr std::size_t kBits = 16 * kRemembered;

  // Block ids are random, apart from their first bits on one drive.
  static std::size_t bit_of(const ShardKey& key, std::uint32_t offset) {
    return (load_le<std::uint64_t>(key.block.bytes.data() + 8) + (std::size_t{key.index} << 8) + offset / kCellBytes) % kBits;
  }

  void set(std::size_t bit) {
    if (newer_[bit]) return;
    newer_[bit] = true;
    if (++in_newer_ < kRemembered) return;
    older_ = newer_;
    newer_.reset();
    in_newer_ = 0;
  }

  std::mutex mutex_;
  std::bitset<kBits> newer_, older_;
  std::size_t in_newer_ = 0;
};

}  // namespace gabion::chunkserver
