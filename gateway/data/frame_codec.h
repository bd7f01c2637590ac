// The format of a compressed leaf. Its plaintext is cut into frames of 256 KiB. Each is stored as one zstd frame, or raw if that
// is not an eighth shorter. The stored frames in a row are what is sealed into blocks (layout.h). Manifest.frames has the stored
// length of each frame; a frame is raw if that equals its plaintext length.
//
// Manifest.frames_tag authenticates the table: AES-256-GCM of nothing under the data key. Nonce: eight bytes of ff, then 1
// (u32 LE). Additional data: the size (u64 LE) and the lengths (u32 LE each). Without it, a damaged table could point at the
// intact frame of another offset. CPU work on the calling thread; no I/O.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/bytes.h"
#include "common/crypto/aead.h"
#include "common/result.h"
#include "metadata/metadata.h"

namespace gabion::gateway::data {

inline constexpr std::size_t kFrameBytes = 256 * KiB;

// The longest compressed form in which `plain` bytes are stored.
constexpr std::size_t compressed_max(std::size_t plain) { return plain - (plain + 7) / 8; }

// The length of the zstd frame in `out`, which has room for compressed_max(). nullopt: the frame is to be stored raw.
std::optional<std::size_t> compress_frame(ByteView plain, MutableBytes out);

// Whether a sample of the bytes is as evenly distributed as compressed or encrypted data is. Takes about a microsecond.
bool looks_random(ByteView bytes);

// Manifest.frames_tag for the size and the frames that the manifest has.
std::string frames_tag(const metadata::Manifest& leaf, const SecretKey& key);

// The place in the plaintext that corresponds to a place in the stored bytes; within a compressed frame, proportionally.
std::uint64_t plain_offset(const metadata::Manifest& leaf, std::uint64_t stored);

// Turns the stored bytes of a leaf, compressed or not, into a range of its plaintext. Holds one frame and its stored form at
// most.
class RangeDecoder {
 public:
  // corrupt: the frame table is damaged, or the range is not within the leaf.
  static Result<RangeDecoder> open(const metadata::Manifest& leaf, const SecretKey& key, std::uint64_t offset,
                                   std::uint64_t length);

  // The stored bytes that decode() expects.
  std::uint64_t stored_offset() const { return stored_offset_; }
  std::uint64_t stored_length() const { return stored_length_; }
  // The most that it allocates at a time.
  std::size_t memory() const { return memory_; }

  bool done() const { return next_ == runs_.size(); }
  // Takes bytes from the front of `stored`, which is not empty, and returns the next plaintext; none if it needs more.
  Result<Bytes> decode(Bytes& stored);

 private:
  // Raw bytes, or one compressed frame.
  struct Run {
    std::uint64_t stored = 0;
    std::uint32_t plain = 0;  // of the whole frame; 0: raw
    std::uint32_t skip = 0, take = 0;
  };

  void add(Run run, std::uint64_t at);

  std::vector<Run> runs_;
  std::size_t next_ = 0;
  std::size_t taken_ = 0;  // of the next run
  Buffer joined_;          // a frame that arrives in several pieces
  std::uint64_t stored_offset_ = 0, stored_length_ = 0;
  std::size_t memory_ = 0;
};

}  // namespace gabion::gateway::data
