#include "gateway/http/forwarded.h"

#include <algorithm>
#include <string>

#include "common/text.h"

namespace gabion::gateway::http {
namespace {

constexpr std::string_view kForwardedFor = "x-forwarded-for";
constexpr std::string_view kForwardedProto = "x-forwarded-proto";
constexpr std::string_view kForwarded = "forwarded";

// Several lines of one header are one comma-separated list (RFC 9110, section 5.3).
std::string joined_lines(const std::vector<Header>& headers, std::string_view name) {
  std::string list;
  for (const Header& header : headers) {
    if (header.name == name) list.append(list.empty() ? "" : ",").append(header.value);
  }
  return list;
}

// Removes the last non-empty item from `list` and returns it; empty when there is none. Separators inside a quoted string do not
// count. The scan runs backwards, so a quote that the client left open cannot swallow what a proxy appended.
std::string_view pop_last_item(std::string_view& list, char separator) {
  while (!list.empty()) {
    std::size_t begin = list.size();
    for (bool quoted = false; begin > 0 && (quoted || list[begin - 1] != separator); --begin) {
      const bool escaped = quoted && begin >= 2 && list[begin - 2] == '\\';
      if (list[begin - 1] == '"' && !escaped) quoted = !quoted;
    }
    const std::string_view item = trim(list.substr(begin));
    list = list.substr(0, begin == 0 ? 0 : begin - 1);
    if (!item.empty()) return item;
  }
  return {};
}

Result<Endpoint> reported_endpoint(std::string_view text) {
  if (const auto endpoint = Endpoint::parse(text)) return *endpoint;
  return Error(Errc::invalid, "a trusted proxy reported a client that is not an IP address");
}

Result<Sender> from_x_forwarded(std::string_view addresses, std::string_view schemes, Sender client,
                                std::span<const AddressRange> trusted) {
  std::size_t hops = 0;
  while (is_trusted(trusted, client.endpoint)) {
    const std::string_view item = pop_last_item(addresses, ',');
    if (item.empty()) break;
    client.proxies.push_back(client.endpoint);
    TRY(client.endpoint, reported_endpoint(item));
    ++hops;
  }
  // Some proxies append a scheme and others replace it, so schemes cannot be matched to addresses. The request counts as
  // encrypted only if all the schemes that trusted proxies can have written are https.
  for (std::size_t i = 0; i < std::max<std::size_t>(hops, 1); ++i) {
    const std::string_view scheme = pop_last_item(schemes, ',');
    if (scheme.empty()) break;
    client.encrypted = equals_ignoring_case(scheme, "https");
    if (!client.encrypted) break;
  }
  return client;
}

struct ForwardedElement {
  std::optional<std::string_view> address, scheme;
};

Result<ForwardedElement> parse_forwarded_element(std::string_view text) {
  ForwardedElement element;
  for (std::string_view pair = pop_last_item(text, ';'); !pair.empty(); pair = pop_last_item(text, ';')) {
    const std::size_t equals = pair.find('=');
    if (equals == std::string_view::npos) return Error(Errc::invalid, "a Forwarded parameter has no value");
    const std::string_view name = pair.substr(0, equals);
    std::string_view value = pair.substr(equals + 1);
    if (value.size() >= 2 && value.starts_with('"') && value.ends_with('"')) value = value.substr(1, value.size() - 2);
    const bool is_address = equals_ignoring_case(name, "for");
    if (!is_address && !equals_ignoring_case(name, "proto")) continue;
    auto& field = is_address ? element.address : element.scheme;
    if (field) return Error(Errc::invalid, "a Forwarded parameter occurs twice");
    field = value;
  }
  return element;
}

Result<Sender> from_forwarded(std::string_view elements, Sender client, std::span<const AddressRange> trusted) {
  while (is_trusted(trusted, client.endpoint)) {
    TRY(const ForwardedElement element, parse_forwarded_element(pop_last_item(elements, ',')));
    if (element.scheme) client.encrypted = equals_ignoring_case(*element.scheme, "https");
    if (!element.address) break;
    client.proxies.push_back(client.endpoint);
    TRY(client.endpoint, reported_endpoint(*element.address));
  }
  return client;
}

}  // namespace

std::optional<ProxyHeaders> parse_proxy_headers(std::string_view name) {
  if (name == "auto") return ProxyHeaders::automatic;
  if (name == "x-forwarded") return ProxyHeaders::x_forwarded;
  if (name == "forwarded") return ProxyHeaders::forwarded;
  return std::nullopt;
}

bool is_trusted(std::span<const AddressRange> trusted, const Endpoint& endpoint) {
  return std::ranges::any_of(trusted, [&](const AddressRange& range) { return range.contains(endpoint.ip); });
}

bool has_forwarding_headers(const std::vector<Header>& headers) {
  return std::ranges::any_of(headers, [](const Header& header) {
    return header.name == kForwardedFor || header.name == kForwardedProto || header.name == kForwarded;
  });
}

bool is_forwarded(const RequestHead& head) {
  constexpr std::string_view kOthers[] = {"via", "x-forwarded-host", "x-real-ip"};
  return has_forwarding_headers(head.headers) ||
         std::ranges::any_of(kOthers, [&](std::string_view name) { return head.find(name) != nullptr; });
}

bool is_local(const RequestHead& head) {
  constexpr std::string_view kRanges[] = {"127.0.0.0/8", "::1"};
  const auto endpoint = Endpoint::parse(head.peer);
  return endpoint && !is_forwarded(head) && std::ranges::any_of(kRanges, [&](std::string_view text) {
           const auto range = parse_address_range(text);
           return range && range->contains(endpoint->ip);
         });
}

Result<Sender> find_client(const std::vector<Header>& headers, const Sender& proxy, std::span<const AddressRange> trusted,
                           ProxyHeaders accepted) {
  const std::string addresses = joined_lines(headers, kForwardedFor);
  const std::string schemes = joined_lines(headers, kForwardedProto);
  const std::string elements = joined_lines(headers, kForwarded);
  if (accepted == ProxyHeaders::forwarded) return from_forwarded(elements, proxy, trusted);
  if (accepted == ProxyHeaders::x_forwarded || elements.empty()) return from_x_forwarded(addresses, schemes, proxy, trusted);
  Result<Sender> standard = from_forwarded(elements, proxy, trusted);
  if (addresses.empty() && schemes.empty()) return standard;
  const Result<Sender> legacy = from_x_forwarded(addresses, schemes, proxy, trusted);
  const bool agree = standard && legacy && standard->endpoint.ip.address == legacy->endpoint.ip.address &&
                     standard->encrypted == legacy->encrypted;
  if (!agree) return Error(Errc::conflict, "the Forwarded and X-Forwarded-* headers disagree");
  return standard;
}

}  // namespace gabion::gateway::http
