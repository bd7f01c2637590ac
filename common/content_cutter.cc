#include "common/content_cutter.h"

#include <algorithm>
#include <cstring>

#include "common/crypto/keystream.h"

namespace gabion {
namespace {

// Cuts are where these bits of the hash are zero: the highest ones, which depend on the most bytes. So many more before the usual
// length than behind it ("normalized chunking", level 2 of the paper), that most pieces are near it.
constexpr unsigned kUsualBits = 20;
constexpr unsigned kLevel = 2;
static_assert(ContentCutter::kUsual == 1u << kUsualBits);
constexpr std::uint64_t highest(unsigned bits) { return ~0ull << (64 - bits); }
constexpr std::uint64_t kSeldom = highest(kUsualBits + kLevel);
constexpr std::uint64_t kOften = highest(kUsualBits - kLevel);

}  // namespace

ContentCutter::ContentCutter(const SecretKey& secret) {
  std::array<std::byte, sizeof gear_> random{};
  Keystream(secret, 0).apply(random, random.data());
  std::memcpy(gear_.data(), random.data(), sizeof gear_);
}

std::size_t ContentCutter::take(ByteView bytes) {
  // No piece ends before its least length, so those bytes are not looked at.
  std::size_t at = length_ < kLeast ? std::min(kLeast - length_, bytes.size()) : 0;
  std::uint64_t hash = hash_;
  for (const auto& [most, mask] : {std::pair(kUsual, kSeldom), std::pair(kMost, kOften)}) {
    const std::size_t end = std::min(bytes.size(), most > length_ ? most - length_ : 0);
    while (at < end) {
      hash = (hash << 1) + gear_[static_cast<std::uint8_t>(bytes[at++])];
      if ((hash & mask) != 0) continue;
      hash_ = length_ = 0;
      return at;
    }
  }
  hash_ = hash;
  length_ += at;
  if (length_ == kMost) hash_ = length_ = 0;
  return at;
}

}  // namespace gabion
