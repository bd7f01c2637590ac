// The properties of files and folders: the live ones that the server computes, and the dead ones that clients store. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/clock.h"
#include "gateway/objects/disks.h"
#include "gateway/webdav/bodies.h"
#include "gateway/webdav/webdav.pb.h"
#include "metadata/records.pb.h"

namespace gabion::gateway::webdav {

// No HTTP header can have this name, so S3 and Swift neither show nor accept it.
inline constexpr std::string_view kPropertiesHeader = "webdav:properties";
inline constexpr std::size_t kPropertiesBytesMax = 8 * KiB;  // of one file or folder, as stored
inline constexpr std::string_view kMultistatusStart = "<D:multistatus xmlns:D=\"DAV:\">\n";
inline constexpr std::string_view kMultistatusEnd = "</D:multistatus>\n";

StoredProperties stored_properties(const metadata::Version& version);
void set_stored_properties(metadata::Version& version, const StoredProperties& properties);
// As a client reported it, or else the time of the write. Of a folder whose children have changed since: the time of that.
WallMicros modification_time(const metadata::Version& version);
std::string_view content_type_of(const metadata::Version& version);

// A file or folder as PROPFIND shows it.
struct Description {
  Description() = default;

  std::string href;
  std::string_view name;
  const metadata::Version* file = nullptr;  // nullptr: a folder
  WallMicros modified = 0;
  bool lockable = false;
  std::string active_locks;  // markup
  StoredProperties stored;
  std::optional<objects::Space> space;
};

// Whether the response depends on Description::space.
bool shows_space(const PropertyQuery& query);

// Appends a DAV:response element.
void append_description(std::string& out, const Description& subject, const PropertyQuery& query);

struct Patched {
  Patched() = default;

  bool applied = false;
  std::optional<std::int64_t> mtime_ns;  // if an update sets it
  std::string response;                  // the DAV:response element
};

// Applies all updates or none. `properties` is nullptr where none can be stored.
Patched patch_properties(StoredProperties* properties, const std::vector<PropertyUpdate>& updates, std::string_view href);

}  // namespace gabion::gateway::webdav
