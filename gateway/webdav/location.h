// What a WebDAV URL names. Plain values; pure functions.
#pragma once

#include <string>
#include <string_view>

#include "gateway/http/exchange.h"
#include "gateway/webdav/errors.h"

namespace gabion::gateway::webdav {

inline constexpr std::string_view kMountPath = "/_dav";

// Many URLs name one location: repeated and final slashes and "." do not count, nor do the case of the mount and the disk and
// blanks around them. Only a Location is ever authorized or acted on.
struct Location {
  Location() = default;
  bool operator==(const Location& other) const { return disk == other.disk && path == other.path; }
  const std::string& disk_in_urls() const { return listed_as.empty() ? disk : listed_as; }

  std::string disk;       // empty: the list of disks
  std::string path;       // without a final slash; empty: the root of the disk
  std::string listed_as;  // the name from ShareNames, if the URL had that
};

// Whether a percent-encoded path is kMountPath or below it.
bool is_mounted(std::string_view path);
// Whether it is "/". Clients ask about it before they mount anything below.
bool is_server_root(std::string_view path);
// From an absolute path or URL, whose host and query do not count. kForeignDestination unless it is_mounted().
Outcome<Location> parse_location(std::string_view url);
// From the Destination header. kForeignDestination also for another host.
Outcome<Location> parse_destination(const http::RequestHead& head);
// Percent-encoded, and so safe in XML and headers.
std::string href_of(std::string_view disk, std::string_view path, bool is_folder);
// The URL of a request as the client spelled it, without a final slash. Clients look for their own spelling in a listing.
std::string requested_href(const http::RequestHead& head);
// `name` may be empty.
std::string href_below(std::string_view base, std::string_view name, bool is_folder);

// These take paths as in Location.
std::string_view parent_of(std::string_view path);
bool is_below(std::string_view path, std::string_view folder);

}  // namespace gabion::gateway::webdav
