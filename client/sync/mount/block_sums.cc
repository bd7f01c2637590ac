#include "client/sync/mount/block_sums.h"

#include <fcntl.h>

#include <tuple>

#include "common/crypto/crc.h"

namespace gabion::sync::mount {

std::optional<BlockSums> BlockSums::load(const std::string& path, std::uint64_t size) {
  const FileHandle file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  BlockSums loaded;
  loaded.size_ = size;
  loaded.sums_.resize((size + kBlockBytes - 1) / kBlockBytes + 1);
  if (!file || !read_exactly(file.get(), 0, std::as_writable_bytes(std::span(loaded.sums_)))) return std::nullopt;
  const std::uint32_t of_all = loaded.sums_.back();
  loaded.sums_.pop_back();
  if (of_all != crc32c(static_cast<std::uint32_t>(size), std::as_bytes(std::span(loaded.sums_)))) return std::nullopt;
  return loaded;
}

void BlockSums::save(const std::string& path) const {
  std::vector<std::uint32_t> stored = sums_;
  stored.push_back(crc32c(static_cast<std::uint32_t>(size_), std::as_bytes(std::span(sums_))));
  std::ignore = write_small_file(AT_FDCWD, path.c_str(), as_text(std::as_bytes(std::span(stored))));
}

void BlockSums::add(std::uint64_t offset, ByteView bytes) {
  if (offset == 0) *this = {};
  if (offset != size_) return;
  while (!bytes.empty()) {
    if (size_ % kBlockBytes == 0) sums_.push_back(0);
    const ByteView part = bytes.first(std::min<std::uint64_t>(bytes.size(), kBlockBytes - size_ % kBlockBytes));
    sums_.back() = crc32c(sums_.back(), part);
    size_ += part.size();
    bytes = bytes.subspan(part.size());
  }
}

bool BlockSums::read(int file, std::uint64_t offset, MutableBytes out) const {
  for (std::vector<std::byte> buffer; !out.empty();) {
    const std::uint64_t block = offset / kBlockBytes, skipped = offset % kBlockBytes;
    const std::size_t length = std::min(kBlockBytes, size_ - block * kBlockBytes);
    const std::size_t wanted = std::min<std::size_t>(out.size(), length - skipped);
    if (wanted != length) buffer.resize(length);
    const MutableBytes whole = wanted == length ? out.first(length) : MutableBytes(buffer);
    if (!read_exactly(file, block * kBlockBytes, whole) || crc32c(0, whole) != sums_[block]) return false;
    if (wanted != length) std::ranges::copy(whole.subspan(skipped, wanted), out.begin());
    offset += wanted;
    out = out.subspan(wanted);
  }
  return true;
}

}  // namespace gabion::sync::mount
