#include "gateway/data/frame_codec.h"

#include <algorithm>
#include <array>

#include "common/check.h"
#include "common/zstd/frame.h"
#include "gateway/data/layout.h"
#include "metadata/compressed.h"

namespace gabion::gateway::data {
namespace {

constexpr std::uint32_t kFrameTableNonce = 1;  // inline data has 0

Result<void> check_frame_table(const metadata::Manifest& leaf, const SecretKey& key) {
  std::uint64_t left = leaf.size(), stored = 0;
  bool sound = leaf.inline_data().empty();
  for (const std::uint32_t length : leaf.frames()) {
    const std::uint64_t plain = std::min<std::uint64_t>(left, kFrameBytes);
    sound = sound && length != 0 && length <= plain;
    left -= plain;
    stored += length;
  }
  if (sound && left == 0 && stored == leaf.stored_size() && leaf.frames_tag() == frames_tag(leaf, key)) return {};
  return Error(Errc::corrupt, "a manifest's table of compressed frames is damaged");
}

}  // namespace

std::optional<std::size_t> compress_frame(ByteView plain, MutableBytes out) {
  return zstd::compress(plain, out.first(compressed_max(plain.size())));
}

// Two random bytes are equal once in 256 times. In data that entropy coding shrinks by an eighth it is once in 128 at least.
bool looks_random(ByteView bytes) {
  constexpr std::size_t kRuns = 16, kRunBytes = 64, kSampled = kRuns * kRunBytes, kEqualOnceIn = 192;
  if (bytes.size() < kSampled) return false;
  std::array<std::uint16_t, 256> seen{};
  std::size_t equal_pairs = 0;
  for (std::size_t run = 0; run < kRuns; ++run) {
    for (const std::byte byte : bytes.subspan(run * (bytes.size() / kRuns), kRunBytes)) {
      equal_pairs += seen[std::to_integer<std::size_t>(byte)]++;
    }
  }
  return equal_pairs * kEqualOnceIn < kSampled * (kSampled - 1) / 2;
}

std::string frames_tag(const metadata::Manifest& leaf, const SecretKey& key) {
  std::string table(sizeof(std::uint64_t), '\0');
  store_le<std::uint64_t>(table.data(), leaf.size());
  table.append(as_text(std::as_bytes(std::span(leaf.frames().data(), static_cast<std::size_t>(leaf.frames_size())))));
  std::string tag(kTagBytes, '\0');
  Aead(key).seal(segment_nonce(kInlineOrdinal, kFrameTableNonce), as_bytes(table), {}, std::as_writable_bytes(std::span(tag)));
  return tag;
}

std::uint64_t plain_offset(const metadata::Manifest& leaf, std::uint64_t stored) {
  std::uint64_t begin = 0;
  for (const std::uint32_t length : leaf.frames()) {
    const std::uint64_t plain = std::min<std::uint64_t>(leaf.size() - begin, kFrameBytes);
    if (stored < length) return begin + stored * plain / length;
    stored -= length;
    begin += plain;
  }
  return begin + stored;
}

Result<RangeDecoder> RangeDecoder::open(const metadata::Manifest& leaf, const SecretKey& key, std::uint64_t offset,
                                        std::uint64_t length) {
  if (offset > leaf.size() || length > leaf.size() - offset) return Error(Errc::corrupt, "a slice reaches beyond its manifest");
  RangeDecoder decoder;
  if (!metadata::is_compressed(leaf)) {
    if (length != 0) decoder.add({.stored = length}, offset);
    return decoder;
  }
  TRY_OK(check_frame_table(leaf, key));
  std::uint64_t begin = 0, at = 0;  // of the frame: in the plaintext, and as it is stored
  for (const std::uint32_t stored : leaf.frames()) {
    const auto plain = static_cast<std::uint32_t>(std::min<std::uint64_t>(leaf.size() - begin, kFrameBytes));
    const std::uint64_t from = std::max(begin, offset), to = std::min(begin + plain, offset + length);
    if (from < to) {
      const auto skip = static_cast<std::uint32_t>(from - begin), take = static_cast<std::uint32_t>(to - from);
      if (stored == plain) {
        decoder.add({.stored = take}, at + skip);
      } else {
        decoder.add({stored, plain, skip, take}, at);
      }
    }
    begin += plain;
    at += stored;
  }
  return decoder;
}

void RangeDecoder::add(Run run, std::uint64_t at) {
  if (runs_.empty()) stored_offset_ = at;
  stored_length_ += run.stored;
  if (run.plain != 0) memory_ = std::max<std::size_t>(memory_, run.stored + run.plain);
  if (run.plain == 0 && !runs_.empty() && runs_.back().plain == 0) {
    runs_.back().stored += run.stored;
  } else {
    runs_.push_back(run);
  }
}

Result<Bytes> RangeDecoder::decode(Bytes& stored) {
  GABION_CHECK(!done() && !stored.empty(), "a decoder is given the bytes that it expects");
  const Run& run = runs_[next_];
  const std::size_t n = std::min<std::uint64_t>(stored.size(), run.stored - taken_);
  Bytes piece = stored.slice(0, n);
  stored = n == stored.size() ? Bytes() : stored.slice(n, stored.size() - n);
  const std::size_t before = std::exchange(taken_, taken_ + n);
  const bool complete = taken_ == run.stored;
  if (complete) {
    ++next_;
    taken_ = 0;
  }
  if (run.plain == 0) return piece;
  if (n != run.stored) {
    if (before == 0) joined_ = Buffer(run.stored);
    std::memcpy(joined_.data() + before, piece.data(), n);
    if (!complete) return Bytes();
    piece = Bytes(std::exchange(joined_, Buffer()));
  }
  const auto plain = zstd::expand(piece.view(), run.plain);
  if (!plain) return Error(Errc::corrupt, "a compressed frame does not have the length that its manifest says");
  return plain->slice(run.skip, run.take);
}

}  // namespace gabion::gateway::data
