#include "gateway/webdav/origins.h"

#include <algorithm>
#include <string>

#include "common/text.h"

namespace gabion::gateway::webdav {

bool is_application_origin(std::string_view origin) {
  constexpr std::string_view kPageSchemes[] = {"http", "https", "ws", "wss", "ftp", "file", "ipfs", "ipns"};
  const auto end = origin.find("://");
  if (end == 0 || end == std::string_view::npos) return false;
  const std::string scheme = to_lower(origin.substr(0, end));
  return scheme.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789+-.") == std::string::npos &&
         std::ranges::count(kPageSchemes, scheme) == 0 &&
         std::ranges::all_of(origin, [](char c) { return c > ' ' && c <= '~' && c != ','; });
}

Sender sender_of(const http::RequestHead& head) {
  if (const std::string* origin = head.find("origin")) return is_application_origin(*origin) ? Sender::application : Sender::page;
  // The sandbox gives a file in a window an origin of its own.
  if (head.get("sec-fetch-dest") == "document") return Sender::window;
  const std::string_view site = head.get("sec-fetch-site");
  if (site.empty() || site == "none") return Sender::program;
  return site == "same-origin" && head.get("sec-fetch-dest") == "empty" ? Sender::same_origin : Sender::page;
}

}  // namespace gabion::gateway::webdav
