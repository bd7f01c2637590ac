#include "gateway/http/proxy_protocol.h"

#include <algorithm>
#include <string>

#include "common/text.h"

namespace gabion::gateway::http {
namespace {

constexpr std::string_view kV1Signature = "PROXY ";
constexpr std::size_t kV1Min = 15;  // "PROXY UNKNOWN\r\n"
constexpr std::size_t kV1Max = 107;

constexpr std::string_view kV2Signature{"\r\n\r\n\0\r\nQUIT\n", 12};
constexpr std::size_t kV2Fixed = 16;  // signature, version and command, family and transport, length of the rest
constexpr unsigned kV2Local = 0x20, kV2Proxy = 0x21;
constexpr unsigned kV2Unspecified = 0x00, kV2Tcp4 = 0x11, kV2Tcp6 = 0x21;
constexpr std::size_t kTlvFixed = 3;  // type and length
constexpr unsigned kTlvSsl = 0x20, kClientUsedSsl = 0x01;

Error bad_proxy_header(std::string_view why) { return {Errc::invalid, "invalid PROXY protocol header: " + std::string(why)}; }

ProxyHeader incomplete_by(std::size_t bytes) {
  ProxyHeader header;
  header.missing = bytes;
  return header;
}

unsigned octet_at(std::string_view bytes, std::size_t at) { return static_cast<unsigned char>(bytes[at]); }
std::uint16_t be16_at(std::string_view bytes, std::size_t at) {
  return static_cast<std::uint16_t>(octet_at(bytes, at) << 8 | octet_at(bytes, at + 1));
}

std::optional<Endpoint> v1_endpoint(std::string_view family, std::string_view address, std::string_view port) {
  const bool is_ipv6 = address.find(':') != std::string_view::npos;
  if (family != (is_ipv6 ? "TCP6" : "TCP4") || !parse_u64(port)) return std::nullopt;
  return Endpoint::parse(std::string("[").append(address).append("]:").append(port));
}

// "PROXY TCP4 192.0.2.7 198.51.100.1 4711 443\r\n"
Result<ProxyHeader> parse_v1(std::string_view received) {
  const std::size_t end = received.substr(0, kV1Max).find("\r\n");
  if (end == std::string_view::npos) {
    if (received.size() >= kV1Max) return bad_proxy_header("the line is too long");
    return incomplete_by(received.ends_with('\r') ? 1 : 2);
  }
  const auto fields = split(received.substr(0, end), ' ');
  ProxyHeader header;
  if (fields.size() >= 2 && fields[1] == "UNKNOWN") return header;
  if (fields.size() != 6) return bad_proxy_header("wrong number of fields");
  header.client = v1_endpoint(fields[1], fields[2], fields[4]);
  if (!header.client || !v1_endpoint(fields[1], fields[3], fields[5])) return bad_proxy_header("bad address or port");
  return header;
}

Result<bool> client_used_tls(std::string_view tlvs) {
  bool encrypted = false;
  while (!tlvs.empty()) {
    if (tlvs.size() < kTlvFixed || tlvs.size() - kTlvFixed < be16_at(tlvs, 1)) return bad_proxy_header("truncated TLV");
    const std::string_view value = tlvs.substr(kTlvFixed, be16_at(tlvs, 1));
    if (octet_at(tlvs, 0) == kTlvSsl && !value.empty()) encrypted = (octet_at(value, 0) & kClientUsedSsl) != 0;
    tlvs.remove_prefix(kTlvFixed + value.size());
  }
  return encrypted;
}

Result<ProxyHeader> parse_v2(std::string_view received) {
  if (received.size() < kV2Fixed) return incomplete_by(kV2Fixed - received.size());
  const unsigned command = octet_at(received, 12), family = octet_at(received, 13);
  const std::size_t size = kV2Fixed + be16_at(received, 14);
  if (command != kV2Local && command != kV2Proxy) return bad_proxy_header("unknown version or command");
  if (size > kProxyHeaderMax) return bad_proxy_header("longer than 4096 bytes");
  if (received.size() < size) return incomplete_by(size - received.size());
  ProxyHeader header;
  if (command == kV2Local || family == kV2Unspecified) return header;
  if (family != kV2Tcp4 && family != kV2Tcp6) return bad_proxy_header("the client did not connect over TCP");

  // Source address, destination address, source port, destination port, then TLVs.
  const std::string_view rest = received.substr(kV2Fixed, size - kV2Fixed);
  const std::size_t address_size = family == kV2Tcp4 ? 4 : 16;
  const std::size_t tlvs_at = 2 * address_size + 4;
  if (rest.size() < tlvs_at) return bad_proxy_header("truncated addresses");
  Endpoint client{*parse_address_range("0.0.0.0"), be16_at(rest, 2 * address_size)};
  std::copy_n(rest.begin(), address_size, client.ip.address.end() - address_size);
  header.client = client;
  TRY(header.encrypted, client_used_tls(rest.substr(tlvs_at)));
  return header;
}

}  // namespace

Result<ProxyHeader> parse_proxy_header(std::string_view received) {
  const auto may_be = [&](std::string_view signature) { return signature.starts_with(received.substr(0, signature.size())); };
  if (!may_be(kV1Signature) && !may_be(kV2Signature)) return bad_proxy_header("the connection does not start with one");
  if (received.size() < kV1Min) return incomplete_by(kV1Min - received.size());
  return may_be(kV1Signature) ? parse_v1(received) : parse_v2(received);
}

}  // namespace gabion::gateway::http
