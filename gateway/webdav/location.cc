#include "gateway/webdav/location.h"

#include <algorithm>

#include "common/encoding.h"
#include "common/text.h"
#include "gateway/http/forwarded.h"
#include "gateway/objects/names.h"
#include "gateway/objects/trees.h"

namespace gabion::gateway::webdav {
namespace {

// Removes the scheme and authority from an HTTP URL, and returns the authority.
std::string_view take_authority(std::string_view& url) {
  for (const std::string_view scheme : {"http://", "https://"}) {
    if (!equals_ignoring_case(url.substr(0, scheme.size()), scheme)) continue;
    const std::string_view authority = url.substr(scheme.size(), url.find('/', scheme.size()) - scheme.size());
    url.remove_prefix(scheme.size() + authority.size());
    return authority;
  }
  return {};
}

std::string_view host_name(std::string_view authority) {
  authority.remove_prefix(authority.rfind('@') + 1);
  return authority.ends_with(']') ? authority : authority.substr(0, authority.rfind(':'));
}

}  // namespace

bool is_mounted(std::string_view path) {
  return path.starts_with(kMountPath) && (path.size() == kMountPath.size() || path[kMountPath.size()] == '/');
}

Outcome<Location> parse_location(std::string_view url) {
  if (url.find('#') != std::string_view::npos) return bad_request("The URL has a fragment. Write # in a name as %23.");
  url = url.substr(0, url.find('?'));
  take_authority(url);
  if (!url.starts_with('/')) return bad_request("The URL must be absolute.");
  if (!is_mounted(url)) return Failure(kForeignDestination);
  url.remove_prefix(kMountPath.size());
  if (url.ends_with('/')) url.remove_suffix(1);
  Location out;
  if (url.empty()) return out;
  for (const std::string_view segment : split(url.substr(1), '/')) {
    const auto name = percent_decode(segment, Plus::literal);
    if (!name) return bad_request("The URL has a malformed percent escape.");
    if (name->find('/') != std::string::npos) return bad_request("A name cannot contain a slash.");
    if (const auto checked = objects::check_name(*name); !checked) return bad_request(checked.error().message);
    if (out.disk.empty()) {
      out.disk = *name;
    } else {
      out.path.append(out.path.empty() ? "" : "/").append(*name);
    }
  }
  if (out.path.size() > objects::kKeyBytesMax) return bad_request("A path can have at most 1024 bytes.");
  return out;
}

Outcome<Location> parse_destination(const http::RequestHead& head) {
  std::string_view url = head.get("destination");
  if (url.empty()) return bad_request("The request needs a Destination header.");
  const std::string_view authority = take_authority(url);
  // A proxy may change the scheme, the port and the Host header, but leaves this header as the client wrote it.
  if (!authority.empty() && !is_forwarded(head) && !equals_ignoring_case(host_name(authority), host_name(head.get("host")))) {
    return Failure(kForeignDestination);
  }
  return parse_location(url);
}

std::string href_of(std::string_view disk, std::string_view path, bool is_folder) {
  std::string out(kMountPath);
  for (const std::string_view part : {disk, path}) {
    if (!part.empty()) percent_append(out.append("/"), part, Slash::keep);
  }
  if (is_folder) out += '/';
  return out;
}

std::string_view parent_of(std::string_view path) {
  const auto slash = path.rfind('/');
  return path.substr(0, slash == std::string_view::npos ? 0 : slash);
}

bool is_below(std::string_view path, std::string_view folder) {
  return path.size() > folder.size() && path.starts_with(folder) && (folder.empty() || path[folder.size()] == '/');
}

bool is_forwarded(const http::RequestHead& head) {
  constexpr std::string_view kOthers[] = {"via", "x-forwarded-host", "x-real-ip"};
  return http::has_forwarding_headers(head.headers) ||
         std::ranges::any_of(kOthers, [&](std::string_view name) { return head.find(name) != nullptr; });
}

}  // namespace gabion::gateway::webdav
