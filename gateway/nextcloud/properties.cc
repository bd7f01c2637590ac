#include "gateway/nextcloud/properties.h"

#include <fmt/format.h>

#include "common/bytes.h"
#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/text.h"
#include "gateway/webdav/properties.h"

namespace gabion::gateway::nextcloud {
namespace {

constexpr std::size_t kNumericIdBytes = 7;  // the apps need a positive 64-bit integer

// By name, which a restore keeps.
std::string disk_identity(const objects::SyncDisk& disk) {
  return disk.record.name() + "/" + (disk.share ? disk.share->node : "");
}

bool is_mount_of(const objects::SyncDisk& disk, const objects::SyncEntry& item) {
  return !disk.is_home && item.entry.path() == disk.top.entry.path();
}

// A mount can always be deleted, renamed and moved, in one request that changes nothing. If that were forbidden, the desktop
// app would do it to each file in the mount instead. Its newer versions would also do so for the letter M. Only the mount itself
// has the letter S, for which the app offers "Leave this share", and then deletes the file or folder.
std::string permissions_of(const objects::SyncDisk& disk, const objects::SyncEntry& item) {
  std::string out = is_mount_of(disk, item) ? "S" : "";
  if (item.may_read) out += "G";
  if (item.may_delete || is_mount_of(disk, item)) out += "DNV";
  if (item.may_write) out += item.entry.state().is_folder() ? "CK" : "W";
  return out;
}

}  // namespace

std::uint64_t numeric_id(const objects::SyncDisk& disk, std::string_view node) {
  std::string id(node);
  if (id.empty()) id = disk.share ? disk.share->node : sha256(as_bytes(disk_identity(disk)));
  return (load_be64(id.data()) >> 8) + 1;
}

std::optional<std::string> parse_numeric_id(std::string_view text) {
  const auto number = parse_u64(text);
  if (!number || *number == 0 || (*number - 1) >> (8 * kNumericIdBytes) != 0) return std::nullopt;
  std::string bytes;
  append_be64(bytes, *number - 1);
  return bytes.substr(1);
}

// Older apps read the digits at its start as the numeric id.
std::string stable_id(const objects::SyncDisk& disk, std::string_view node) {
  const std::string digest = sha256(as_bytes(disk_identity(disk).append("/").append(node)));
  return fmt::format("{:08}g{}", numeric_id(disk, node), hex_encode(as_bytes(digest.substr(0, 8))));
}

std::string checksum_of(const metadata::Version& version) {
  const metadata::Checksum& checksum = version.checksum();
  if (checksum.algorithm() != metadata::SHA256 || checksum.composite() || checksum.value().empty()) return {};
  return "SHA256:" + hex_encode(as_bytes(checksum.value()));
}

WallMicros shown_time(const objects::SyncDisk& disk, const metadata::Version& version) {
  constexpr WallMicros kEarliest = 1'000'000;
  for (const WallMicros time : {webdav::modification_time(version), WallMicros{version.modified_us()}}) {
    if (time >= kEarliest) return time;
  }
  return std::max<WallMicros>(disk.record.created_us(), kEarliest);
}

std::string web_address(const objects::SyncDisk& disk, const objects::Entry& entry) {
  const metadata::NodeState& state = entry.state();
  std::string out =
      disk.is_home ? "#/files?disk=" + disk.name : fmt::format("#/{}/{}?", disk.share ? "shared" : "disks", disk.name);
  const std::string& folder = state.is_folder() ? state.node() : state.parent();
  if (!folder.empty()) out += "&folder=" + objects::node_text(folder);
  if (!state.is_folder()) out += "&preview=" + objects::node_text(state.node());
  return out;
}

Properties properties_of(const objects::SyncDisk& disk, const objects::SyncEntry& item, std::string_view name) {
  const metadata::NodeState& state = item.entry.state();
  const metadata::Version& version = item.entry.version();
  Properties out;
  out.reserve(16);
  out.emplace_back("d:resourcetype", state.is_folder() ? "<d:collection/>" : "");
  out.emplace_back("d:displayname", webdav::xml_text(name));
  out.emplace_back("d:getlastmodified", http_date(shown_time(disk, version)));
  out.emplace_back("d:getetag", fmt::format("\"{}\"", item.tag));
  out.emplace_back("oc:id", stable_id(disk, state.node()));
  out.emplace_back("oc:fileid", std::to_string(numeric_id(disk, state.node())));
  out.emplace_back("oc:permissions", permissions_of(disk, item));
  out.emplace_back("nc:mount-type", disk.is_home ? "" : disk.share ? "shared" : "group");
  out.emplace_back("nc:is-mount-root", is_mount_of(disk, item) ? "true" : "false");
  if (state.is_folder()) return out;
  out.emplace_back("d:getcontentlength", std::to_string(version.size()));
  out.emplace_back("oc:size", std::to_string(version.size()));
  out.emplace_back("d:getcontenttype", webdav::xml_text(webdav::content_type_of(version)));
  if (const std::string checksum = checksum_of(version); !checksum.empty()) {
    out.emplace_back("oc:checksums", fmt::format("<oc:checksum>{}</oc:checksum>", checksum));
  }
  return out;
}

}  // namespace gabion::gateway::nextcloud
