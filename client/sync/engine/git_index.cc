#include "client/sync/engine/git_index.h"

#include <cstdint>
#include <string>

namespace gabion::sync {
namespace {

constexpr std::size_t kIndexHeaderBytes = 12, kIndexStatBytes = 40;
constexpr std::uint32_t kIndexLengthMask = 0xFFF, kIndexExtended = 0x4000, kIndexSkipWorktree = 0x4000;

std::uint32_t big_endian(std::string_view bytes) {
  std::uint32_t value = 0;
  for (const char byte : bytes) value = value << 8 | static_cast<unsigned char>(byte);
  return value;
}

bool walk_index(std::string_view bytes, std::size_t id_bytes, const std::function<void(std::string_view)>& visit) {
  const std::uint32_t version = big_endian(bytes.substr(4, 4)), count = big_endian(bytes.substr(8, 4));
  if (version < 2 || version > 4) return false;
  bytes.remove_prefix(kIndexHeaderBytes);
  std::string path;
  for (std::uint32_t i = 0; i < count; ++i) {
    std::size_t at = kIndexStatBytes + id_bytes;
    if (bytes.size() < at + id_bytes) return false;  // at least the checksum follows
    const auto take = [&](std::size_t size) { return big_endian(bytes.substr((at += size) - size, size)); };
    const std::uint32_t flags = take(2), more_flags = (flags & kIndexExtended) != 0 ? take(2) : 0;
    // Version 4 says how much of the previous path's end differs. Two bytes are enough for the paths accepted here.
    std::size_t dropped = version == 4 ? take(1) : path.size();
    if (version == 4 && dropped >= 0x80) dropped = ((dropped & 0x7F) + 1) * 0x80 + take(1);
    const std::size_t end = bytes.find('\0', at);
    if (dropped > path.size() || end == std::string_view::npos) return false;
    path.resize(path.size() - dropped);
    path.append(bytes.substr(at, end - at));
    const std::size_t size = version == 4 ? end + 1 : (end / 8 + 1) * 8;
    if (path.empty() || path.size() != (flags & kIndexLengthMask) || size > bytes.size()) return false;
    if ((more_flags & kIndexSkipWorktree) == 0) visit(path);
    bytes.remove_prefix(size);
  }
  return bytes.size() >= id_bytes;
}

}  // namespace

bool read_git_index(std::string_view bytes, const std::function<void(std::string_view path)>& visit) {
  if (bytes.size() < kIndexHeaderBytes || !bytes.starts_with("DIRC")) return false;
  // The index does not say whether its ids are SHA-1 or SHA-256.
  for (const std::size_t id_bytes : {20U, 32U}) {
    if (walk_index(bytes, id_bytes, [](std::string_view) {})) return walk_index(bytes, id_bytes, visit);
  }
  return false;
}

}  // namespace gabion::sync
