#include "client/sync/engine/git/git_index.h"
#include <cstdint>

namespace gabion::sync {
namespace {

std::uint32_t number_in_index(std::string_view bytes) {
  std::uint32_t value = 0;
  for (const char byte : bytes) value = value << 8 | static_cast<unsigned char>(byte);
  return value;
}

// An entry has ten numbers, of which the seventh is the mode, and then an id, flags and a path. Before version 4 it is padded
// to a multiple of eight bytes. From then on the path begins with a number that says how much of the previous path it drops.
std::optional<std::string> read_index_entries(std::string_view index, std::size_t id_bytes) {
  constexpr std::size_t kHeader = 12, kMode = 24, kId = 40, kExtensionHeader = 8;
  constexpr unsigned kHasMoreFlags = 0x40, kContinues = 0x80;
  if (index.size() < kHeader + id_bytes || !index.starts_with("DIRC")) return std::nullopt;
  const bool is_padded = number_in_index(index.substr(4, 4)) < 4;
  std::string_view rest = index.substr(kHeader, index.size() - kHeader - id_bytes);
  std::string entries;
  for (std::uint32_t left = number_in_index(index.substr(8, 4)); left > 0; --left) {
    const auto byte_at = [&](std::size_t at) { return at < rest.size() ? static_cast<unsigned char>(rest[at]) : 0U; };
    std::size_t path = kId + id_bytes + ((byte_at(kId + id_bytes) & kHasMoreFlags) != 0 ? 4 : 2);
    for (bool is_in_number = !is_padded; is_in_number; ++path) is_in_number = (byte_at(path) & kContinues) != 0;
    const std::size_t end = rest.find('\0', path), size = is_padded ? (end + 8) / 8 * 8 : end + 1;
    if (end == std::string_view::npos || size > rest.size()) return std::nullopt;
    entries.append(rest.substr(kMode, 4)).append(rest.substr(kId, end + 1 - kId));
    rest.remove_prefix(size);
  }
  // An extension whose name begins with a capital is optional. The others, such as a split index, change the meaning.
  while (rest.size() >= kExtensionHeader) {
    const std::size_t size = kExtensionHeader + number_in_index(rest.substr(4, 4));
    if (size > rest.size()) break;
    if (rest[0] < 'A' || rest[0] > 'Z') entries.append(rest.substr(0, size));
    rest.remove_prefix(size);
  }
  return rest.empty() ? std::optional(std::move(entries)) : std::nullopt;
}

}  // namespace

bool is_git_index(std::string_view path) { return path.ends_with("/index") && path.find(".git/") != std::string_view::npos; }

// The index does not say whether its ids are SHA-1 or SHA-256.
std::optional<std::string> staged_entries(std::string_view index) {
  std::optional<std::string> entries = read_index_entries(index, 20);
  return entries ? entries : read_index_entries(index, 32);
}

}  // namespace gabion::sync
