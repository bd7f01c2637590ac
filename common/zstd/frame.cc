#include "common/zstd/frame.h"

#include <zstd.h>

#include <memory>

#include "common/check.h"

namespace gabion::zstd {

std::optional<std::size_t> compress(ByteView plain, MutableBytes out) {
  constexpr int kLevel = 1;
  thread_local const std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> context(ZSTD_createCCtx(), ZSTD_freeCCtx);
  GABION_CHECK(context != nullptr, "there is memory for a zstd context");
  const std::size_t size = ZSTD_compressCCtx(context.get(), out.data(), out.size(), plain.data(), plain.size(), kLevel);
  if (ZSTD_isError(size) != 0) return std::nullopt;
  return size;
}

std::optional<std::uint64_t> stated_size(ByteView frame) {
  const std::uint64_t size = ZSTD_getFrameContentSize(frame.data(), frame.size());
  if (size == ZSTD_CONTENTSIZE_UNKNOWN || size == ZSTD_CONTENTSIZE_ERROR) return std::nullopt;
  return size;
}

std::optional<Bytes> expand(ByteView frame, std::size_t size) {
  thread_local const std::unique_ptr<ZSTD_DCtx, decltype(&ZSTD_freeDCtx)> context(ZSTD_createDCtx(), ZSTD_freeDCtx);
  GABION_CHECK(context != nullptr, "there is memory for a zstd context");
  const Buffer plain(size);
  if (ZSTD_decompressDCtx(context.get(), plain.data(), size, frame.data(), frame.size()) != size) return std::nullopt;
  return Bytes(plain);
}

}  // namespace gabion::zstd
