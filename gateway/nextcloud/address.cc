#include "gateway/nextcloud/address.h"

#include <algorithm>

#include "common/encoding.h"
#include "common/text.h"
#include "gateway/objects/trees.h"

namespace gabion::gateway::nextcloud {

bool has_prefix(std::string_view path) {
  return path.starts_with(kPrefix) && (path.size() == kPrefix.size() || path[kPrefix.size()] == '/');
}

bool is_nextcloud_app(std::string_view user_agent) {
  constexpr std::string_view kMarks[] = {"Nextcloud", " mirall/", " (Desktop Client - "};
  return std::ranges::any_of(kMarks, [&](std::string_view mark) { return user_agent.find(mark) != std::string_view::npos; });
}

std::optional<std::string> add_missing_prefix(std::string_view path) {
  constexpr std::string_view kConsole = "/console";
  constexpr std::string_view kPaths[] = {"/status.php", "/remote.php/dav", "/index.php/login/v2",
                                         "/ocs/v2.php/cloud/capabilities"};
  if (path.starts_with(kConsole)) path.remove_prefix(kConsole.size());
  if (std::ranges::count(kPaths, path) == 0) return std::nullopt;
  return std::string(kPrefix).append(path);
}

Outcome<Segments> parse_url(std::string_view url) {
  url = url.substr(0, url.find('?'));
  for (const std::string_view scheme : {"http://", "https://"}) {
    if (url.starts_with(scheme)) url.remove_prefix(std::min(url.size(), url.find('/', scheme.size())));
  }
  if (!has_prefix(url)) return webdav::bad_request("The URL must be one of this server, below /_nc/.");
  Segments out;
  for (const std::string_view segment : split(url.substr(kPrefix.size()), '/')) {
    auto name = percent_decode(segment, Plus::literal);
    if (!name) return webdav::bad_request("The URL has a malformed percent escape.");
    if (!name->empty() && !(out.empty() && *name == "index.php")) out.push_back(*std::move(name));
  }
  return out;
}

std::optional<Segments> match_segments(std::string_view pattern, std::span<const std::string> segments) {
  Segments arguments;
  for (const std::string_view part : split(pattern, '/')) {
    if (part.empty()) continue;
    if (part == "...") {
      arguments.insert(arguments.end(), segments.begin(), segments.end());
      return arguments;
    }
    if (segments.empty() || (part != "*" && part != segments.front())) return std::nullopt;
    if (part == "*") arguments.push_back(segments.front());
    segments = segments.subspan(1);
  }
  return segments.empty() ? std::optional(std::move(arguments)) : std::nullopt;
}

Outcome<std::string> tree_path(std::span<const std::string> names) {
  std::string path;
  for (const std::string& name : names) {
    if (name.find('/') != std::string::npos) return webdav::bad_request("A name cannot contain a slash.");
    if (const auto checked = objects::check_name(name); !checked) return webdav::bad_request(checked.error().message);
    path.append(path.empty() ? "" : "/").append(name);
  }
  return path;
}

Outcome<std::string> parse_file_url(std::string_view url) {
  // Dropping the rest of a name that the client did not escape would replace another file.
  if (url.find_first_of("?#") != std::string_view::npos) return webdav::bad_request("Write ? in a name as %3F, and # as %23.");
  TRY(const Segments segments, parse_url(url));
  if (const auto names = match_segments("remote.php/webdav/...", segments)) return tree_path(*names);
  if (const auto names = match_segments("remote.php/dav/files/*/...", segments)) return tree_path(std::span(*names).subspan(1));
  return webdav::bad_request("The URL must name a file or folder below /_nc/remote.php/dav/files/USER/.");
}

}  // namespace gabion::gateway::nextcloud
