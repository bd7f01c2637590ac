#include "server/edges/nginx_file.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>
#include <vector>

#include "common/bytes.h"
#include "common/text.h"
#include "gateway/http/address.h"
#include "gateway/http/endpoint.h"
#include "server/edges/nginx_template.h"

namespace gabion::serve {
namespace {

using TemplateValues = std::map<std::string_view, std::string>;

constexpr std::uint16_t kEdgePeerPort = 9080;
constexpr std::size_t kEdgeNameMax = 63;
constexpr std::uint64_t kEdgeKeepMax = 365 * 86400;
constexpr std::uint64_t kEdgeCacheMax = 1024 * 1024 * GiB;

bool is_plain_word(std::string_view text, std::string_view punctuation) {
  const auto is_plain = [&](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || punctuation.find(c) != std::string_view::npos;
  };
  return !text.empty() && text.front() != '-' && std::ranges::all_of(text, is_plain);
}

// `is_verified`: nginx connects to it, and matches certificates against names only.
Result<gateway::http::Address> edge_url(std::string_view what, const std::string& text, bool is_verified) {
  auto url = gateway::http::Address::parse(to_lower(text));
  const bool is_ip = url && parse_address_range(url->host).has_value();
  if (!url || url->target != "/" || !is_plain_word(url->host, is_ip ? ".:" : ".-_")) {
    return Error(Errc::invalid, fmt::format("the {} '{}' is not http[s]://HOST[:PORT]", what, text));
  }
  if (is_verified && is_ip && url->secure) {
    return Error(Errc::invalid, fmt::format("the {} needs a host name: nginx cannot verify a certificate for an address", what));
  }
  return url;
}

Result<void> add_peer_values(const EdgeRecord& edge, std::uint16_t client_port, TemplateValues& values) {
  std::set<std::string> servers, allows, listens;
  for (const std::string& text : edge.peers()) {
    auto peer = gateway::http::Endpoint::parse(text);
    if (!peer) return Error(Errc::invalid, fmt::format("the peer '{}' is not IP[:PORT]", text));
    if (peer->port == 0) peer->port = kEdgePeerPort;
    if (peer->port == client_port) return Error(Errc::invalid, "the peers need another port than the edge's URL");
    const std::string endpoint = peer->to_string();
    const bool is_v6 = endpoint.starts_with('[');
    servers.insert(fmt::format("server {};", endpoint));
    allows.insert(
        fmt::format("allow {};", is_v6 ? endpoint.substr(1, endpoint.find(']') - 1) : endpoint.substr(0, endpoint.find(':'))));
    listens.insert(fmt::format("{}{}", is_v6 ? "[::]:" : "", peer->port));
  }
  if (listens.size() != 1) return Error(Errc::invalid, "all peers need the same port and IP version");
  if (servers.size() < 2) return Error(Errc::invalid, "name every machine of the site as a peer; a single machine needs none");
  values["PEER_SERVERS"] = fmt::to_string(fmt::join(servers, "\n    "));
  values["PEER_ALLOWS"] = fmt::to_string(fmt::join(allows, "\n    "));
  values["PEER_LISTEN"] = *listens.begin();
  return {};
}

// Replaces each %NAME%, and keeps the lines between "#if SECTION" and "#endif" only for the given sections.
std::string fill_template(const TemplateValues& values, const std::set<std::string_view>& sections) {
  constexpr std::string_view kIf = "#if ";
  std::string out;
  std::vector<bool> kept{true};
  for (const std::string_view line : split(kNginxTemplate, '\n')) {
    if (line.starts_with(kIf)) {
      kept.push_back(kept.back() && sections.contains(line.substr(kIf.size())));
    } else if (line == "#endif") {
      kept.pop_back();
    } else if (kept.back()) {
      const auto parts = split(line, '%');
      for (std::size_t i = 0; i < parts.size(); ++i) out.append(i % 2 == 0 ? parts[i] : std::string_view(values.at(parts[i])));
      out += '\n';
    }
  }
  out.pop_back();
  return out;
}

}  // namespace

Result<std::string> nginx_file(const EdgeRecord& edge) {
  if (edge.name().size() > kEdgeNameMax || !is_plain_word(edge.name(), "-_")) {
    return Error(Errc::invalid, "the name of an edge has 1 to 63 lower-case letters, digits, hyphens and underscores");
  }
  if (edge.keep_seconds() == 0 || edge.keep_seconds() > kEdgeKeepMax) {
    return Error(Errc::invalid, "an edge keeps unused copies for 1 second to 365 days");
  }
  if (edge.cache_bytes() < MiB || edge.cache_bytes() > kEdgeCacheMax) {
    return Error(Errc::invalid, "the size of an edge's cache is 1 MiB to 1 PiB");
  }
  TRY(const auto origin, edge_url("origin", edge.origin(), true));
  TRY(const auto url, edge_url("edge's URL", edge.url(), !edge.peers().empty()));
  const bool is_v6 = origin.host.find(':') != std::string::npos;
  TemplateValues values{{"NAME", edge.name()},
                        {"ID", edge.id()},
                        {"KEEP", std::to_string(edge.keep_seconds())},
                        {"SIZE", std::to_string(edge.cache_bytes())},
                        {"ORIGIN", fmt::format("{}:{}", is_v6 ? "[" + origin.host + "]" : origin.host, origin.port)},
                        {"ORIGIN_SCHEME", origin.scheme},
                        {"ORIGIN_HOST", origin.host},
                        {"SCHEME", url.scheme},
                        {"HOST", url.host},
                        {"PORT", fmt::format("{}{}", url.authority.starts_with('[') ? "[::]:" : "", url.port)},
                        {"SSL", url.secure ? " ssl" : ""}};
  std::set<std::string_view> sections;
  if (url.secure) sections.insert("tls");
  if (!edge.peers().empty()) {
    TRY_OK(add_peer_values(edge, url.port, values));
    sections.insert("peers");
  }
  return fill_template(values, sections);
}

}  // namespace gabion::serve
