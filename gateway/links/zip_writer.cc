#include "gateway/links/zip_writer.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "common/check.h"
#include "common/crypto/crc.h"

namespace gabion::gateway::links {
namespace {

// In a field of 32 or 16 bits, these values refer to a zip64 field.
constexpr std::uint64_t kZip32Max = 0xffff'ffff, kZip16Max = 0xffff;
constexpr std::uint16_t kZipVersion = 20, kZip64Version = 45, kMadeOnUnix = 3 << 8;
constexpr std::uint16_t kUtf8Flag = 1 << 11, kDescriptorFlag = 1 << 3;
constexpr std::uint16_t kStoredMethod = 0, kDeflatedMethod = 8;
constexpr std::uint64_t kDeflateBlockMax = 0xffff, kDeflateHeaderBytes = 5;

// Appends the value in little-endian order.
void put_field(std::string& out, std::size_t bytes, std::uint64_t value) {
  for (std::size_t i = 0; i < bytes; ++i) out.push_back(static_cast<char>(value >> (8 * i)));
}

bool is_zip_folder(const ZipEntry& entry) { return entry.name.ends_with('/'); }
std::uint64_t deflated_size(const ZipEntry& entry) {
  return entry.size + (entry.size + kDeflateBlockMax - 1) / kDeflateBlockMax * kDeflateHeaderBytes;
}
// Java decides so, by the bytes that it has read, and ignores the local header.
bool has_wide_descriptor(const ZipEntry& entry) { return deflated_size(entry) > kZip32Max; }
std::int64_t mtime_seconds(const ZipEntry& entry) { return entry.mtime_ns / 1'000'000'000; }

// The MS-DOS time and date, in UTC. They reach from 1980 to 2107.
std::uint32_t dos_time(const ZipEntry& entry) {
  constexpr std::int64_t kFirst = 315'532'800, kLast = 4'354'819'198;
  const std::chrono::sys_seconds at(std::chrono::seconds(std::clamp(mtime_seconds(entry), kFirst, kLast)));
  const auto day = std::chrono::floor<std::chrono::days>(at);
  const std::chrono::year_month_day date(day);
  const auto second = static_cast<std::uint32_t>((at - day).count());
  const auto year = static_cast<std::uint32_t>(static_cast<int>(date.year()) - 1980);
  return year << 25 | static_cast<unsigned>(date.month()) << 21 | static_cast<unsigned>(date.day()) << 16 | second / 3600 << 11 |
         second / 60 % 60 << 5 | second % 60 / 2;
}

// `zip64`: the values of that field, if it is needed. The extended timestamp is exact and has no time zone.
std::string extra_fields(const ZipEntry& entry, const std::string& zip64) {
  std::string out;
  if (!zip64.empty()) {
    put_field(out, 2, 0x0001);
    put_field(out, 2, zip64.size());
    out += zip64;
  }
  put_field(out, 2, 0x5455);
  put_field(out, 2, 5);
  put_field(out, 1, 1);  // only the time of modification
  put_field(out, 4, static_cast<std::uint64_t>(std::clamp<std::int64_t>(mtime_seconds(entry), 0, kZip32Max)));
  return out;
}

// The fields that the local and the central header share.
void put_description(std::string& out, const ZipEntry& entry, bool is_zip64, std::uint32_t crc, std::uint64_t deflated,
                     std::uint64_t size, std::size_t extra_bytes) {
  put_field(out, 2, is_zip64 ? kZip64Version : kZipVersion);
  put_field(out, 2, entry.size == 0 ? kUtf8Flag : kUtf8Flag | kDescriptorFlag);
  put_field(out, 2, entry.size == 0 ? kStoredMethod : kDeflatedMethod);
  put_field(out, 4, dos_time(entry));
  put_field(out, 4, crc);
  put_field(out, 4, deflated);
  put_field(out, 4, size);
  put_field(out, 2, entry.name.size());
  put_field(out, 2, extra_bytes);
}

std::uint32_t file_attributes(const ZipEntry& entry) {
  const std::uint32_t permissions = entry.mode & 0777;
  // A folder that its owner cannot write could not be extracted.
  if (is_zip_folder(entry)) return (0040700 | (permissions != 0 ? permissions : 0755)) << 16 | 0x10;
  return (0100000 | (permissions != 0 ? permissions : 0644)) << 16;
}

}  // namespace

std::string ZipWriter::begin_entry(ZipEntry entry) {
  GABION_CHECK(entry.name.size() <= kZip16Max, "the name of a zip entry fits into its header");
  entry_ = std::move(entry);
  entry_offset_ = offset_;
  entry_bytes_ = 0;
  crc_ = 0;
  // The sizes are in the descriptor. A zip64 field tells streaming readers that they have 64 bits there.
  const bool is_large = has_wide_descriptor(entry_);
  const std::string extra = extra_fields(entry_, std::string(is_large ? 16 : 0, '\0'));
  std::string out;
  put_field(out, 4, 0x04034b50);
  put_description(out, entry_, is_large, 0, is_large ? kZip32Max : 0, is_large ? kZip32Max : 0, extra.size());
  out.append(entry_.name).append(extra);
  offset_ += out.size();
  return out;
}

void ZipWriter::add(ByteView content, std::string& out) {
  GABION_CHECK(content.size() <= entry_.size - entry_bytes_, "a zip entry is no larger than was announced");
  crc_ = crc32(crc_, content);
  while (!content.empty()) {
    const std::uint64_t in_block = entry_bytes_ % kDeflateBlockMax, left = entry_.size - entry_bytes_;
    if (in_block == 0) {
      const std::uint64_t length = std::min(left, kDeflateBlockMax);
      put_field(out, 1, length == left ? 1 : 0);  // whether it is the last block
      put_field(out, 2, length);
      put_field(out, 2, ~length);
    }
    const ByteView part = content.first(std::min<std::uint64_t>(content.size(), kDeflateBlockMax - in_block));
    out += as_text(part);
    content = content.subspan(part.size());
    entry_bytes_ += part.size();
  }
}

std::string ZipWriter::end_entry() {
  GABION_CHECK(entry_bytes_ == entry_.size, "a zip entry has the size that was announced");
  const std::uint64_t deflated = deflated_size(entry_);
  std::string descriptor;
  if (entry_.size != 0) {
    put_field(descriptor, 4, 0x08074b50);
    put_field(descriptor, 4, crc_);
    put_field(descriptor, has_wide_descriptor(entry_) ? 8 : 4, deflated);
    put_field(descriptor, has_wide_descriptor(entry_) ? 8 : 4, entry_.size);
  }
  offset_ += deflated + descriptor.size();
  ++count_;

  const bool is_large = deflated >= kZip32Max;
  std::string zip64;
  if (is_large) {
    put_field(zip64, 8, entry_.size);
    put_field(zip64, 8, deflated);
  }
  if (entry_offset_ >= kZip32Max) put_field(zip64, 8, entry_offset_);
  const std::string extra = extra_fields(entry_, zip64);
  put_field(directory_, 4, 0x02014b50);
  put_field(directory_, 2, kMadeOnUnix | kZip64Version);
  put_description(directory_, entry_, !zip64.empty(), crc_, std::min(deflated, kZip32Max), is_large ? kZip32Max : entry_.size,
                  extra.size());
  put_field(directory_, 6, 0);  // the length of a comment, the volume, and internal attributes
  put_field(directory_, 4, file_attributes(entry_));
  put_field(directory_, 4, std::min(entry_offset_, kZip32Max));
  directory_.append(entry_.name).append(extra);
  return descriptor;
}

std::string ZipWriter::finish() {
  std::string out = std::move(directory_);
  const std::uint64_t size = out.size();
  if (count_ >= kZip16Max || size >= kZip32Max || offset_ >= kZip32Max) {
    put_field(out, 4, 0x06064b50);
    put_field(out, 8, 44);  // the bytes of this record that follow
    put_field(out, 2, kMadeOnUnix | kZip64Version);
    put_field(out, 2, kZip64Version);
    put_field(out, 8, 0);  // two volume numbers
    put_field(out, 8, count_);
    put_field(out, 8, count_);
    put_field(out, 8, size);
    put_field(out, 8, offset_);

    put_field(out, 4, 0x07064b50);
    put_field(out, 4, 0);  // the volume
    put_field(out, 8, offset_ + size);
    put_field(out, 4, 1);  // the number of volumes
  }
  put_field(out, 4, 0x06054b50);
  put_field(out, 4, 0);  // two volume numbers
  put_field(out, 2, std::min(count_, kZip16Max));
  put_field(out, 2, std::min(count_, kZip16Max));
  put_field(out, 4, std::min(size, kZip32Max));
  put_field(out, 4, std::min(offset_, kZip32Max));
  put_field(out, 2, 0);  // the length of a comment
  return out;
}

}  // namespace gabion::gateway::links
