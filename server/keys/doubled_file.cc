#include "server/keys/doubled_file.h"

#include <fmt/format.h>

#include <array>
#include <charconv>

#include "common/crypto/crc.h"

namespace gabion::serve {
namespace {

constexpr std::size_t kSector = 4096;
constexpr std::size_t kDoubledBytesMax = 64 * MiB;
constexpr std::string_view kHalfMagic = "\ngabion-half-1 ";
constexpr std::size_t kLastLineBytes = kHalfMagic.size() + 8 + 1 + 8 + 1;

using Halves = std::array<std::optional<std::string>, 2>;

Result<Halves> read_both(File& file) {
  TRY(const std::uint64_t size, file.size());
  Halves halves;
  if (size == 0 || size % (2 * kSector) != 0 || size > kDoubledBytesMax) return halves;
  std::string half(size / 2, '\0');
  std::optional<Error> failure;
  for (std::size_t i = 0; i < halves.size(); ++i) {
    const auto read = file.read(i * half.size(), std::as_writable_bytes(std::span(half)), ReadMode::wait);
    if (!read) failure = read.error();
    if (read && *read == half.size()) halves[i] = decode_half(half);
  }
  if (failure && !halves[0] && !halves[1]) return *std::move(failure);
  return halves;
}

// The half that is sound comes last, as it may be the only one.
Result<bool> overwrite_in_place(Disk& disk, const std::string& path, std::string_view half) {
  const auto file = disk.open(path, OpenMode::update);
  if (!file) return file.error().code == Errc::not_found ? Result<bool>(false) : file.error();
  TRY(const std::uint64_t size, (*file)->size());
  if (size != 2 * half.size() || (*file)->is_shared()) return false;
  const auto before = read_both(**file);
  const std::size_t first = before && !(*before)[1] ? 1 : 0;
  for (const std::size_t i : {first, 1 - first}) {
    if (!(*file)->write(i * half.size(), as_bytes(half))) return false;  // a new file gets other sectors
    TRY_OK((*file)->sync());
  }
  return true;
}

}  // namespace

std::string encode_half(std::string_view content) {
  std::string half(content);
  half.resize((content.size() + kLastLineBytes + kSector - 1) / kSector * kSector - kLastLineBytes);
  return half + fmt::format("{}{:08x} {:08x}\n", kHalfMagic, content.size(), crc32c(0, as_bytes(content)));
}

std::optional<std::string> decode_half(std::string_view half) {
  if (half.size() < kLastLineBytes) return std::nullopt;
  const char* const digits = half.data() + half.size() - kLastLineBytes + kHalfMagic.size();
  std::size_t length = 0;
  std::from_chars(digits, digits + 8, length, 16);
  const std::string_view content = half.substr(0, length);
  return encode_half(content) == half ? std::optional(std::string(content)) : std::nullopt;
}

Result<std::vector<std::string>> read_halves(Disk& disk, const std::string& path) {
  TRY(const auto file, disk.open(path, OpenMode::read));
  TRY(Halves halves, read_both(*file));
  std::vector<std::string> sound;
  for (std::optional<std::string>& half : halves) {
    if (half) sound.push_back(*std::move(half));
  }
  return sound;
}

Result<void> overwrite_halves(Disk& disk, const std::string& path, std::string_view content) {
  const std::string half = encode_half(content);
  TRY(const bool is_written, overwrite_in_place(disk, path, half));
  return is_written ? Result<void>() : erase_after(disk, path, [&] { return replace_file(disk, path, half + half); });
}

Result<void> erase_after(Disk& disk, const std::string& path, const std::function<Result<void>()>& unlink) {
  const auto earlier = disk.open(path, OpenMode::update);
  const bool erases = earlier && !(*earlier)->is_shared();
  TRY_OK(unlink());
  if (!erases) return {};
  // It is no longer needed, so a failure loses nothing.
  const auto size = (*earlier)->size();
  if (size && *size <= kDoubledBytesMax && (*earlier)->write(0, as_bytes(std::string(*size, '\0')))) (void)(*earlier)->sync();
  return {};
}

}  // namespace gabion::serve
