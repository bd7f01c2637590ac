// ContentCutter cuts a stream where its content says, so that bytes which are inserted or removed move few of the cuts, and
// what follows them is cut as before. It is FastCDC: W. Xia et al., "FastCDC: a Fast and Efficient Content-Defined Chunking
// Approach for Data Deduplication", USENIX ATC 2016. Where a known file would be cut depends on a secret: otherwise the
// lengths of the blocks on a drive would tell that it is there. Pure; for one task.
// Source: https://www.usenix.org/conference/atc16/technical-sessions/presentation/xia
#pragma once

#include <array>
#include <cstdint>

#include "common/bytes.h"
#include "common/crypto/aead.h"

namespace gabion {

class ContentCutter {
 public:
  // Of a piece, in bytes. Smaller pieces save a little more but cost more records and writes: docs/design/deduplication.md.
  static constexpr std::size_t kLeast = 256 * KiB;
  static constexpr std::size_t kUsual = 1 * MiB;
  static constexpr std::size_t kMost = 4 * MiB;

  explicit ContentCutter(const SecretKey& secret);

  // How many of the next bytes belong to the piece that has begun. It ends there when at_cut() says so, and the next one begins.
  std::size_t take(ByteView bytes);
  bool at_cut() const { return length_ == 0; }

 private:
  std::array<std::uint64_t, 256> gear_;
  std::uint64_t hash_ = 0;
  std::size_t length_ = 0;  // of the piece, so far
};

}  // namespace gabion
