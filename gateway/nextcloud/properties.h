// The ids and properties of files and folders, as Nextcloud's apps know them. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gateway/objects/sync_view.h"

namespace gabion::gateway::nextcloud {

// Each has its name with the prefix "d", "oc" or "nc", which is a literal, and its value as markup.
using Properties = std::vector<std::pair<std::string_view, std::string>>;

// oc:fileid, from the first bytes of the node's id. An empty node is the root of the disk or share.
std::uint64_t numeric_id(const objects::SyncDisk& disk, std::string_view node);
// Those bytes; absent if the text is no such number.
std::optional<std::string> parse_numeric_id(std::string_view text);
// oc:id. A file that the user sees both in a share and in its disk has two.
std::string stable_id(const objects::SyncDisk& disk, std::string_view node);
// "SHA256:HEX"; empty if the version has no digest of its whole content.
std::string checksum_of(const metadata::Version& version);
// Of the modification. The desktop app refuses a file whose time is not after 1970.
WallMicros shown_time(const objects::SyncDisk& disk, const metadata::Version& version);
// What follows the web application's URL to show the file or folder there. See web/src/files/address.ts.
std::string web_address(const objects::SyncDisk& disk, const objects::Entry& entry);

// `name` is the one in the user's tree.
Properties properties_of(const objects::SyncDisk& disk, const objects::SyncEntry& item, std::string_view name);

}  // namespace gabion::gateway::nextcloud
