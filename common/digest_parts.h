// The parts over which the digest of a disk's file is computed: docs/reference/disk-api.md. Pure.
#pragma once

#include <cstdint>

#include "common/bytes.h"

namespace gabion {

// A file up to this size has one part, and its digest is its SHA-256.
inline constexpr std::uint64_t kDigestPartBytes = 64 * MiB;
inline constexpr std::uint64_t kDigestPartsMax = 10'000;

// Of every part but the last.
constexpr std::uint64_t digest_part_bytes(std::uint64_t size) {
  std::uint64_t bytes = kDigestPartBytes;
  while (size != 0 && (size - 1) / bytes >= kDigestPartsMax) bytes *= 2;
  return bytes;
}

constexpr std::uint64_t digest_part_count(std::uint64_t size) { return size == 0 ? 1 : (size - 1) / digest_part_bytes(size) + 1; }

}  // namespace gabion
