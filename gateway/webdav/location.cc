#include "gateway/webdav/location.h"

#include <algorithm>

#include "common/encoding.h"
#include "common/text.h"
#include "common/typed.h"
#include "gateway/http/forwarded.h"
#include "gateway/objects/names.h"
#include "gateway/objects/trees.h"
#include "gateway/webdav/xml.h"

namespace gabion::gateway::webdav {
namespace {

// Removes the next name of a path that begins with a slash, and returns it decoded. Empty names and "." come from joining
// addresses, and are skipped. Empty at the end of the path.
Outcome<std::string> take_name(std::string_view& path) {
  while (path.starts_with('/')) {
    const std::string_view segment = path.substr(1, path.find('/', 1) - 1);
    path.remove_prefix(1 + segment.size());
    auto name = percent_decode(segment, Plus::literal);
    if (!name) return bad_request("The URL has a malformed percent escape.");
    if (!name->empty() && *name != ".") return *std::move(name);
  }
  return std::string();
}

// The same for the mount and the disk, whose names have neither capitals nor blanks.
Outcome<std::string> take_top_name(std::string_view& path) {
  for (;;) {
    TRY(const std::string name, take_name(path));
    const std::string_view stripped = strip(name);
    if (name.empty() || (!stripped.empty() && stripped != ".")) return to_lower(stripped);
  }
}

// Most requests on the port begin with the name of a bucket, and this spares them the parsing.
bool begins_with_bucket(std::string_view path) { return path.size() > 1 && path[1] >= 'a' && path[1] <= 'z'; }

bool take_mount(std::string_view& path) {
  if (begins_with_bucket(path)) return false;
  const auto name = take_top_name(path);
  return name && *name == kMountPath.substr(1);
}

// Removes the scheme and authority from a URL, and returns the authority. "//" alone begins one unless the mount follows.
std::string_view take_authority(std::string_view& url) {
  for (const std::string_view scheme : {"http://", "https://", "dav://", "davs://", "webdav://", "webdavs://", "//"}) {
    if (!equals_ignoring_case(url.substr(0, scheme.size()), scheme) || is_mounted(url)) continue;
    const std::string_view authority = url.substr(scheme.size(), url.find('/', scheme.size()) - scheme.size());
    url.remove_prefix(scheme.size() + authority.size());
    return authority;
  }
  return {};
}

std::string_view host_name(std::string_view authority) {
  authority.remove_prefix(authority.rfind('@') + 1);
  if (!authority.ends_with(']')) authority = authority.substr(0, authority.rfind(':'));
  if (authority.ends_with('.')) authority.remove_suffix(1);
  return authority;
}

Outcome<> check_segment(std::string_view name) {
  if (name.find('/') != std::string_view::npos) return bad_request("A name cannot contain a slash.");
  if (const auto checked = objects::check_name(name); !checked) return bad_request(checked.error().message);
  return {};
}

}  // namespace

bool is_mounted(std::string_view path) { return take_mount(path); }

bool is_server_root(std::string_view path) {
  if (begins_with_bucket(path) || !path.starts_with('/')) return false;
  const auto name = take_top_name(path);
  return name && name->empty();
}

Outcome<Location> parse_location(std::string_view url) {
  if (url.find('#') != std::string_view::npos) return bad_request("The URL has a fragment. Write # in a name as %23.");
  url = url.substr(0, url.find('?'));
  take_authority(url);
  if (!url.starts_with('/')) return bad_request("The URL must be absolute.");
  if (!take_mount(url)) return Failure(kForeignDestination);
  Location out;
  TRY(out.disk, take_top_name(url));
  if (out.disk.empty()) return out;
  TRY_OK(check_segment(out.disk));
  for (;;) {
    TRY(const std::string name, take_name(url));
    if (name.empty()) break;
    TRY_OK(check_segment(name));
    out.path.append(out.path.empty() ? "" : "/").append(name);
  }
  if (out.path.size() > objects::kKeyBytesMax) return bad_request("A path can have at most 1024 bytes.");
  return out;
}

Outcome<Location> parse_destination(const http::RequestHead& head) {
  std::string_view url = head.get("destination");
  if (url.empty()) return bad_request("The request needs a Destination header.");
  // Dropping the rest of a name that the client did not escape would replace another file.
  if (url.find('?') != std::string_view::npos) return bad_request("The Destination has a query. Write ? in a name as %3F.");
  const std::string_view authority = take_authority(url);
  // A proxy may change the scheme, the port and the Host header, but leaves this header as the client wrote it.
  if (!authority.empty() && !http::is_forwarded(head) &&
      !equals_ignoring_case(host_name(authority), host_name(head.get("host")))) {
    return Failure(kForeignDestination);
  }
  return parse_location(url);
}

std::string requested_href(const http::RequestHead& head) {
  std::string path = percent_decode(head.path(), Plus::literal).value_or("");
  path.erase(path.find_last_not_of('/') + 1);
  std::string out;
  // As a reference, such a path would name a host.
  if (path.starts_with("//")) out = (head.encrypted ? "https://" : "http://") + xml_text(head.get("host"));
  percent_append(out, path, Slash::keep);
  return out;
}

std::string href_below(std::string_view base, std::string_view name, bool is_folder) {
  std::string out(base);
  if (!name.empty()) percent_append(out.append("/"), name, Slash::keep);
  if (is_folder) out += '/';
  return out;
}

std::string href_of(std::string_view disk, std::string_view path, bool is_folder) {
  return href_below(href_below(kMountPath, disk, false), path, is_folder);
}

std::string_view parent_of(std::string_view path) {
  const auto slash = path.rfind('/');
  return path.substr(0, slash == std::string_view::npos ? 0 : slash);
}

bool is_below(std::string_view path, std::string_view folder) {
  return path.size() > folder.size() && path.starts_with(folder) && (folder.empty() || path[folder.size()] == '/');
}

}  // namespace gabion::gateway::webdav
