#include "maintenance/backup/repository/frames.h"

#include <utility>

#include "common/check.h"
#include "common/crypto/digest.h"
#include "common/zstd/frame.h"

namespace gabion::repository {
namespace {

constexpr std::uint32_t kCompressedBit = 1U << 31;

constexpr std::size_t kCompressFrom = 64;
constexpr std::size_t kProbeBytes = 8 * KiB;

// Empty unless it saves an eighth.
std::string shrink(std::string_view plain) {
  std::string out(plain.size() - plain.size() / 8, '\0');
  out.resize(zstd::compress(as_bytes(plain), std::as_writable_bytes(std::span(out))).value_or(0));
  return out;
}

bool may_shrink(std::string_view plain) {
  if (plain.size() < 8 * kProbeBytes) return plain.size() >= kCompressFrom;
  return !shrink(plain.substr(plain.size() / 4, kProbeBytes)).empty() ||
         !shrink(plain.substr(plain.size() / 4 * 3, kProbeBytes)).empty();
}

Result<Bytes> expand(ByteView compressed, std::size_t limit) {
  const auto size = zstd::stated_size(compressed);
  if (!size || *size > limit) return Error(Errc::corrupt, "a compressed frame has no valid size");
  auto plain = zstd::expand(compressed, *size);
  if (!plain) return Error(Errc::corrupt, "a frame cannot be decompressed");
  return *std::move(plain);
}

Nonce nonce_of(std::uint64_t number) {
  Nonce nonce{};
  store_le(nonce.data(), number);
  return nonce;
}

}  // namespace

FrameKey::FrameKey(const SecretKey& key, std::string_view name)
    : aead_(SecretKey::from_raw(hmac_sha256(as_text(key.view()), name)).value()) {}

std::string FrameKey::seal(std::uint64_t number, std::string_view plain) {
  GABION_CHECK(plain.size() <= kTableFrameMax, "the caller bounds the size of a frame");
  const std::string compressed = may_shrink(plain) ? shrink(plain) : std::string();
  if (!compressed.empty()) plain = compressed;
  std::string frame(kFrameHeader + plain.size() + kTagBytes, '\0');
  store_le(frame.data(), static_cast<std::uint32_t>(plain.size() + kTagBytes) | (compressed.empty() ? 0 : kCompressedBit));
  const MutableBytes out = std::as_writable_bytes(std::span(frame));
  aead_.seal(nonce_of(number), out.first(kFrameHeader), as_bytes(plain), out.subspan(kFrameHeader));
  return frame;
}

Result<Bytes> FrameKey::open(std::uint64_t number, ByteView frame, std::size_t limit) {
  if (whole_frame(frame) != frame.size() || frame.size() < kFrameHeader + kTagBytes) {
    return Error(Errc::corrupt, "a frame is cut short or has a wrong length");
  }
  const std::size_t size = frame.size() - kFrameHeader - kTagBytes;
  if (size > limit) return Error(Errc::corrupt, "a frame is too long");
  const Buffer plain(size);
  if (!aead_.open(nonce_of(number), frame.first(kFrameHeader), frame.subspan(kFrameHeader), plain.span())) {
    return Error(Errc::corrupt, "a frame fails authentication");
  }
  if ((load_le<std::uint32_t>(frame.data()) & kCompressedBit) != 0) return expand(plain.span(), limit);
  return Bytes(plain);
}

std::optional<std::size_t> whole_frame(ByteView bytes) {
  if (bytes.size() < kFrameHeader) return std::nullopt;
  const std::size_t size = kFrameHeader + (load_le<std::uint32_t>(bytes.data()) & ~kCompressedBit);
  return size <= bytes.size() ? std::optional(size) : std::nullopt;
}

}  // namespace gabion::repository
