#include "client/sync/platform/system_proxy.h"

#include <algorithm>
#include "client/sync/platform/pattern.h"
#include "common/text.h"

namespace gabion::sync {
namespace {

bool is_proxy_exception(const std::string& exceptions, std::string_view authority) {
  const std::string_view host = authority.substr(0, authority.ends_with(']') ? authority.size() : authority.rfind(':'));
  const bool is_loopback = host == "localhost" || host == "127.0.0.1" || host == "[::1]";
  if (is_loopback && exceptions.find("<-loopback>") == std::string::npos) return true;
  return std::ranges::any_of(split(exceptions, ';'), [&](std::string_view entry) {
    entry = trim(entry.substr(entry.rfind('/') + 1));
    if (entry == "<local>") return host.find_first_of(".:") == std::string_view::npos;
    const std::optional<Pattern> pattern = Pattern::parse(entry);
    return entry == host || (pattern && (pattern->matches(host, host, false) || pattern->matches(authority, authority, false)));
  });
}

}  // namespace

std::string SystemProxy::for_origin(std::string_view origin) const {
  if (servers.empty() || is_proxy_exception(to_lower(exceptions), to_lower(origin.substr(origin.rfind('/') + 1)))) return "";
  std::string fallback;
  for (const std::string_view entry : split(servers, ';')) {
    const std::size_t equals = entry.find('=');
    const std::string_view server = trim(entry.substr(equals + 1));
    if (server.empty()) continue;
    const std::string scheme = to_lower(trim(entry.substr(0, equals)));
    if (equals == std::string_view::npos || origin.starts_with(scheme + "://")) return std::string(server);
    if (scheme == "socks") fallback = "socks4://" + std::string(server);
  }
  return fallback;
}

}  // namespace gabion::sync
