#include "maintenance/import/minio/zip.h"

#include <fmt/format.h>
#include <zlib.h>

#include <cstdint>

#include "common/bytes.h"

namespace gabion::minio {
namespace {

constexpr std::string_view kDirectoryEnd = "PK\x05\x06", kDirectoryEntry = "PK\x01\x02", kFileHeader = "PK\x03\x04";
constexpr std::size_t kDirectoryEndSize = 22, kDirectoryEntrySize = 46, kFileHeaderSize = 30;
constexpr std::size_t kStored = 0, kDeflated = 8;

Error damaged_archive() { return {Errc::invalid, "the ZIP archive is damaged, encrypted, or of an unsupported kind"}; }

std::size_t u16_at(std::string_view record, std::size_t offset) { return load_le<std::uint16_t>(record.data() + offset); }
std::size_t u32_at(std::string_view record, std::size_t offset) { return load_le<std::uint32_t>(record.data() + offset); }

Result<std::string_view> record_at(std::string_view archive, std::size_t offset, std::size_t size, std::string_view signature) {
  if (offset > archive.size() || size > archive.size() - offset) return damaged_archive();
  const std::string_view record = archive.substr(offset, size);
  if (!record.starts_with(signature)) return damaged_archive();
  return record;
}

Result<std::string> inflated(std::string_view deflated, std::size_t size) {
  std::string input(deflated), output(size, '\0');
  z_stream stream{};
  if (inflateInit2(&stream, -MAX_WBITS) != Z_OK) return Error(Errc::exhausted, "there is no memory to read the ZIP archive");
  stream.next_in = reinterpret_cast<Bytef*>(input.data());
  stream.avail_in = static_cast<uInt>(input.size());
  stream.next_out = reinterpret_cast<Bytef*>(output.data());
  stream.avail_out = static_cast<uInt>(output.size());
  const bool is_whole = inflate(&stream, Z_FINISH) == Z_STREAM_END && stream.avail_out == 0;
  inflateEnd(&stream);
  if (!is_whole) return damaged_archive();
  return output;
}

Result<std::string> content_of(std::string_view archive, std::string_view entry) {
  TRY(const std::string_view header, record_at(archive, u32_at(entry, 42), kFileHeaderSize, kFileHeader));
  const std::size_t begin = u32_at(entry, 42) + kFileHeaderSize + u16_at(header, 26) + u16_at(header, 28);
  TRY(const std::string_view stored, record_at(archive, begin, u32_at(entry, 20), {}));
  const std::size_t method = u16_at(entry, 10);
  if (method != kStored && method != kDeflated) return damaged_archive();
  TRY(std::string content, method == kStored ? Result<std::string>(std::string(stored)) : inflated(stored, u32_at(entry, 24)));
  const auto crc = crc32_z(0, reinterpret_cast<const Bytef*>(content.data()), content.size());
  if (content.size() != u32_at(entry, 24) || crc != u32_at(entry, 16)) return damaged_archive();
  return content;
}

}  // namespace

Result<std::string> unzip(std::string_view archive, std::string_view name, std::size_t limit) {
  TRY(const std::string_view end, record_at(archive, archive.rfind(kDirectoryEnd), kDirectoryEndSize, kDirectoryEnd));
  std::size_t offset = u32_at(end, 16);
  for (std::size_t left = u16_at(end, 10); left != 0; --left) {
    TRY(const std::string_view entry, record_at(archive, offset, kDirectoryEntrySize, kDirectoryEntry));
    TRY(const std::string_view path, record_at(archive, offset + kDirectoryEntrySize, u16_at(entry, 28), {}));
    offset += kDirectoryEntrySize + path.size() + u16_at(entry, 30) + u16_at(entry, 32);
    if (path.substr(path.find_last_of("/\\") + 1) != name) continue;
    if (u32_at(entry, 24) > limit) return Error(Errc::too_large, fmt::format("{} is larger than {} bytes", name, limit));
    return content_of(archive, entry);
  }
  return Error(Errc::not_found, fmt::format("the archive has no {}", name));
}

}  // namespace gabion::minio
