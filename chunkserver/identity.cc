#include "chunkserver/identity.h"

#include <fmt/format.h>

#include <map>

#include "chunkserver/format.h"
#include "common/crypto/crc.h"
#include "common/text.h"

namespace gabion::chunkserver {
namespace {

constexpr std::size_t kIdentityBytesMax = 4096;
constexpr std::string_view kFormatName = "gabion-drive";
constexpr std::uint32_t kEncryptedFormat = kFormatVersion + 1;
constexpr std::string_view kCrcName = "crc32c=";

std::string crc_line(std::string_view body) { return fmt::format("{}{:08x}\n", kCrcName, crc32c(0, as_bytes(body))); }

Error damaged_identity(std::string_view why) {
  return {Errc::corrupt, fmt::format("the identity file {} is damaged: {}", kIdentityFile, why)};
}

// Everything before the CRC line, once that line has been verified.
Result<std::string_view> verified_body(std::string_view text) {
  const auto at = text.rfind(kCrcName);
  if (at == std::string_view::npos || (at != 0 && text[at - 1] != '\n')) return damaged_identity("it has no checksum");
  const std::string_view body = text.substr(0, at);
  if (text.substr(at) != crc_line(body)) return damaged_identity("its checksum does not match");
  return body;
}

Result<Identity> from_fields(const std::map<std::string_view, std::string_view>& fields) {
  const auto field = [&](std::string_view name) {
    const auto it = fields.find(name);
    return it == fields.end() ? std::string_view() : it->second;
  };
  const auto cluster = ClusterId::from_hex(field("cluster"));
  const auto drive = DriveId::from_hex(field("drive"));
  const auto position = parse_u64(field("position"));
  const auto created = parse_u64(field("created"));
  const std::string_view metadata = field("metadata");
  if (!cluster || !drive) return damaged_identity("it names no cluster or no drive");
  if (!position || *position > UINT32_MAX || !created || (metadata != "yes" && metadata != "no")) {
    return damaged_identity("a field is missing or malformed");
  }
  return Identity{.cluster = *cluster,
                  .drive = *drive,
                  .position = static_cast<std::uint32_t>(*position),
                  .created = *created,
                  .metadata = metadata == "yes"};
}

Result<Identity> read_identity_from(Disk& disk, const char* file) {
  auto text = read_file(disk, file, kIdentityBytesMax);
  if (!text && text.error().code == Errc::too_large) return damaged_identity("it is too large");
  if (!text) return std::move(text).error();
  return parse_identity(*text);
}

Result<void> write_twice(Disk& disk, const Identity& identity) {
  const std::string wanted = encode_identity(identity, true);
  for (const char* const file : {kIdentityFile, kIdentityCopyFile}) {
    if (const auto text = read_file(disk, file, kIdentityBytesMax); !text || *text != wanted)
      TRY_OK(replace_file(disk, file, wanted));
  }
  return {};
}

}  // namespace

std::string encode_identity(const Identity& identity, bool is_encrypted) {
  std::string body = fmt::format("{}={}\ncluster={}\ndrive={}\nposition={}\ncreated={}\nmetadata={}\n", kFormatName,
                                 is_encrypted ? kEncryptedFormat : kFormatVersion, identity.cluster.to_hex(),
                                 identity.drive.to_hex(), identity.position, identity.created, identity.metadata ? "yes" : "no");
  body += crc_line(body);
  return body;
}

Result<Identity> parse_identity(std::string_view text) {
  TRY(const std::string_view body, verified_body(text));
  std::map<std::string_view, std::string_view> fields;
  for (const std::string_view line : split(body, '\n')) {
    const auto equals = line.find('=');
    if (equals != std::string_view::npos) fields[line.substr(0, equals)] = line.substr(equals + 1);
  }
  const auto format = fields.find(kFormatName);
  const auto version = format == fields.end() ? std::nullopt : parse_u64(format->second);
  if (!version || *version == 0) return damaged_identity("it names no format");
  if (*version > kEncryptedFormat) {
    return Error(Errc::invalid, fmt::format("the drive has format {}, this program knows formats up to {}: use a newer gabion",
                                            *version, kEncryptedFormat));
  }
  return from_fields(fields);
}

Result<void> format_drive(Disk& disk, const Identity& identity) {
  TRY(const auto names, disk.list(""));
  for (const std::string& name : names) {
    if (name == kIdentityFile) return Error(Errc::already_exists, "the drive has an identity already");
  }
  TRY_OK(disk.make_dir(kSegmentsDir));
  TRY(const auto segments, disk.list(kSegmentsDir));
  if (!segments.empty()) {
    return Error(Errc::conflict, fmt::format("the drive has {} segment files but no identity file: refusing to format it",
                                             segments.size()));
  }
  TRY_OK(disk.sync_dir(""));
  return replace_file(disk, kIdentityFile, encode_identity(identity));
}

Result<void> rewrite_identity(Disk& disk, const Identity& identity) {
  if (disk.open(kIdentityCopyFile, OpenMode::read)) return write_twice(disk, identity);
  return replace_file(disk, kIdentityFile, encode_identity(identity));
}

Result<void> mark_encrypted(Disk& disk) {
  TRY(const Identity identity, read_identity(disk));
  return write_twice(disk, identity);
}

Result<Identity> read_identity(Disk& disk) {
  auto identity = read_identity_from(disk, kIdentityFile);
  if (identity || identity.error().code == Errc::invalid) return identity;
  if (identity.error().code == Errc::not_found) {
    return Error(Errc::not_found,
                 fmt::format("no identity file {}: not a drive of gabion, or one that was wiped", kIdentityFile));
  }
  auto copy = read_identity_from(disk, kIdentityCopyFile);
  return copy ? copy : identity;
}

}  // namespace gabion::chunkserver
