// How much room a drive has, and the reserve that downloads leave to the user. Thread-safe.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>

#include "common/bytes.h"

namespace gabion::sync {

// Folders and files of up to this size may use half of the reserve, as uploads can wait for a folder or an ignore file.
inline constexpr std::uint64_t kSmallEntryBytes = 4 * KiB;

struct DriveSpace {
  std::uint64_t total = 0;  // 0: the file system does not tell, so everything fits
  std::uint64_t free = 0;

  std::uint64_t reserve() const { return std::min<std::uint64_t>(total / 20, 1 * GiB); }
  // How much must be freed before a download of this size fits, besides `promised` bytes of other downloads.
  std::uint64_t lacking(std::uint64_t bytes, std::uint64_t promised = 0) const {
    const std::uint64_t needed = bytes + (bytes <= kSmallEntryBytes ? reserve() / 2 : reserve() + promised);
    return total == 0 ? 0 : needed - std::min(needed, free);
  }
  // Not even a folder fits.
  bool is_nearly_full() const { return lacking(0) != 0; }
};

// Of the drive that has this path, or would have it.
DriveSpace drive_space(const std::string& path);

}  // namespace gabion::sync
