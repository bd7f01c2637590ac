// Forwarding headers and the PROXY protocol: which client a request is attributed to.
#include <catch2/catch_test_macros.hpp>

#include "gateway/http/proxies.h"
#include "gateway/http/proxy_protocol.h"
#include "gateway/http/shares.h"

namespace gabion::test {
namespace {

namespace http = gateway::http;
using namespace std::string_literals;

// "PEER SCHEME" of a request from `peer`, or the status of its refusal.
std::string client_of(std::vector<http::Header> headers, http::ProxyHeaders accepted = http::ProxyHeaders::automatic,
                      std::string peer = "10.0.0.1:999", bool encrypted = false) {
  RealClock clock;
  http::Proxies proxies({{*parse_address_range("10.0.0.0/24"), *parse_address_range("fd00::/64")}, accepted, false}, clock);
  http::RequestHead head;
  head.headers = std::move(headers);
  head.peer = std::move(peer);
  head.encrypted = encrypted;
  if (const auto refusal = proxies.resolve(head)) return std::to_string(refusal->status);
  return head.peer + (head.encrypted ? " https" : " http") + (head.forwarding_ignored_by != nullptr ? " ignored" : "");
}

http::Header xff(std::string value) { return {"x-forwarded-for", std::move(value)}; }
http::Header xfp(std::string value) { return {"x-forwarded-proto", std::move(value)}; }
http::Header forwarded(std::string value) { return {"forwarded", std::move(value)}; }

// Reads a PROXY header as a session does, and checks that exactly `header` is consumed.
std::string proxied_client(const std::string& header) {
  const std::string stream = header + std::string(http::kProxyHeaderMax, 'x');
  for (std::size_t read = 0;;) {
    const auto parsed = http::parse_proxy_header(std::string_view(stream).substr(0, read));
    if (!parsed) return "invalid";
    read += parsed->missing;
    if (parsed->missing != 0) continue;
    CHECK(read == header.size());
    return (parsed->client ? parsed->client->to_string() : "proxy") + (parsed->encrypted ? " tls" : "");
  }
}

std::string v2_header(char command, char family, const std::string& rest) {
  return "\r\n\r\n\0\r\nQUIT\n"s + command + family + static_cast<char>(rest.size() >> 8) + static_cast<char>(rest.size()) + rest;
}

}  // namespace

TEST_CASE("proxy: forwarding headers count only from trusted addresses") {
  const std::vector headers{xff("192.0.2.7"), xfp("https")};
  const auto automatic = http::ProxyHeaders::automatic;
  CHECK(client_of(headers) == "192.0.2.7:0 https");
  CHECK(client_of(headers, automatic, "[::ffff:10.0.0.1]:999") == "192.0.2.7:0 https");
  CHECK(client_of(headers, automatic, "[fd00::5]:999") == "192.0.2.7:0 https");
  CHECK(client_of(headers, automatic, "10.0.1.1:999") == "10.0.1.1:999 http ignored");
  CHECK(client_of({forwarded("for=192.0.2.7")}, automatic, "[fd00:1::5]:999") == "[fd00:1::5]:999 http ignored");
  CHECK(client_of({}, automatic, "10.0.1.1:999") == "10.0.1.1:999 http");
  CHECK(client_of({}) == "10.0.0.1:999 http");
}

TEST_CASE("proxy: X-Forwarded-For is read from the right, up to the first untrusted address") {
  CHECK(client_of({xff("10.0.0.9, 192.0.2.7")}) == "192.0.2.7:0 http");
  CHECK(client_of({xff("198.51.100.1, 192.0.2.7, 10.0.0.2,,fd00::1")}) == "192.0.2.7:0 http");
  CHECK(client_of({xff("198.51.100.1"), xff("192.0.2.7"), xff("::ffff:10.0.0.2")}) == "192.0.2.7:0 http");
  CHECK(client_of({xff("10.0.0.3, 10.0.0.2")}) == "10.0.0.3:0 http");
  CHECK(client_of({xff("\"nonsense, 192.0.2.7:4711")}) == "192.0.2.7:4711 http");
  CHECK(client_of({xff("2001:DB8:0::1")}) == "[2001:db8::1]:0 http");
  CHECK(client_of({xff("[2001:db8::1]:4711")}) == "[2001:db8::1]:4711 http");
  CHECK(client_of({xff("::ffff:192.0.2.7")}) == "192.0.2.7:0 http");
  for (const char* bad : {"unknown", "192.0.2.7/32", "192.0.2.7:65536", "[::1", "[::1]x", "192.0.2", "fe80::1%eth0"}) {
    INFO(bad);
    CHECK(client_of({xff("192.0.2.7, "s + bad)}) == "400");
  }
}

TEST_CASE("proxy: a request is encrypted only if no trusted hop reports plain HTTP") {
  CHECK(client_of({xff("192.0.2.7"), xfp("https, http")}) == "192.0.2.7:0 http");
  CHECK(client_of({xff("192.0.2.7"), xfp("http"), xfp("HTTPS")}) == "192.0.2.7:0 https");
  CHECK(client_of({xff("192.0.2.7, 10.0.0.2"), xfp("http, https")}) == "192.0.2.7:0 http");
  CHECK(client_of({xff("192.0.2.7, 10.0.0.2"), xfp("https")}) == "192.0.2.7:0 https");
  CHECK(client_of({xff("192.0.2.7"), xfp("http")}, http::ProxyHeaders::automatic, "10.0.0.1:9", true) == "192.0.2.7:0 http");
}

TEST_CASE("proxy: Forwarded is read from the right, and quotes hide nothing that a proxy appended") {
  CHECK(client_of({forwarded("For=192.0.2.7;PROTO=https;by=_hidden")}) == "192.0.2.7:0 https");
  CHECK(client_of({forwarded(R"(for="[2001:db8::1]:4711", for=10.0.0.2;proto=http)")}) == "[2001:db8::1]:4711 http");
  CHECK(client_of({forwarded("for=192.0.2.7;proto=https"), forwarded("for=10.0.0.2;proto=http")}) == "192.0.2.7:0 https");
  CHECK(client_of({forwarded("for=10.0.0.9;proto=https, for=192.0.2.7")}) == "192.0.2.7:0 http");
  CHECK(client_of({forwarded(R"(for=10.0.0.9;host=", for="192.0.2.7:_a")")}) == "192.0.2.7:0 http");
  CHECK(client_of({forwarded(R"(for=192.0.2.7;host="a\",for=10.0.0.9;x=\"\\")")}) == "192.0.2.7:0 http");
  for (const char* bad : {"for=unknown", "for=_hidden", "for", "for=192.0.2.7;for=192.0.2.8", "for=\"192.0.2.7"}) {
    INFO(bad);
    CHECK(client_of({forwarded(bad)}) == "400");
  }
}

TEST_CASE("proxy: a client cannot use the kind of header that the proxy passes through") {
  const std::vector both{xff("192.0.2.7"), forwarded("for=198.51.100.1;proto=https")};
  CHECK(client_of(both) == "403");
  CHECK(client_of(both, http::ProxyHeaders::x_forwarded) == "192.0.2.7:0 http");
  CHECK(client_of(both, http::ProxyHeaders::forwarded) == "198.51.100.1:0 https");
  CHECK(client_of({xff("192.0.2.7"), forwarded("for=192.0.2.7;proto=https")}) == "403");
  CHECK(client_of({xfp("https"), forwarded("for=192.0.2.7;proto=http")}) == "403");
  CHECK(client_of({xff("192.0.2.7"), xfp("https"), forwarded("for=\"192.0.2.7:5\";proto=https")}) == "192.0.2.7:5 https");
}

TEST_CASE("proxy: PROXY protocol version 1") {
  CHECK(proxied_client("PROXY TCP4 192.0.2.7 10.0.0.1 4711 443\r\n") == "192.0.2.7:4711");
  CHECK(proxied_client("PROXY TCP4 192.0.2.77 10.0.0.1 4711 443\r\n") == "192.0.2.77:4711");
  CHECK(proxied_client("PROXY TCP6 2001:db8::1 ::1 4711 443\r\n") == "[2001:db8::1]:4711");
  CHECK(proxied_client("PROXY UNKNOWN\r\n") == "proxy");
  CHECK(proxied_client("PROXY UNKNOWN anything at all\r\n") == "proxy");
  for (const std::string& bad :
       {"GET / HTTP/1.1\r\n"s, "PROXY TCP4 ::1 ::1 1 2\r\n"s, "PROXY TCP4 192.0.2.7 10.0.0.1 65536 1\r\n"s,
        "PROXY TCP4 192.0.2.7 10.0.0.1 1\r\n"s, "PROXY TCP4 192.0.2.7\0 10.0.0.1 1 2\r\n"s, "PROXY "s}) {
    INFO(bad);
    CHECK(proxied_client(bad) == "invalid");
  }
}

TEST_CASE("proxy: PROXY protocol version 2") {
  const std::string tcp4 = "\xc0\x00\x02\x07\x0a\x00\x00\x01\x12\x67\x01\xbb"s;
  const std::string tcp6 = "\x20\x01\x0d\xb8"s + std::string(11, '\0') + '\x01' + std::string(16, '\0') + "\x12\x67\x01\xbb";
  CHECK(proxied_client(v2_header(0x21, 0x11, tcp4)) == "192.0.2.7:4711");
  CHECK(proxied_client(v2_header(0x21, 0x21, tcp6)) == "[2001:db8::1]:4711");
  CHECK(proxied_client(v2_header(0x21, 0x11, tcp4 + "\x04\x00\x01\x00\x20\x00\x05\x01\0\0\0\0"s)) == "192.0.2.7:4711 tls");
  CHECK(proxied_client(v2_header(0x21, 0x11, tcp4 + "\x20\x00\x05\x00\0\0\0\0"s)) == "192.0.2.7:4711");
  CHECK(proxied_client(v2_header(0x20, 0x11, tcp4)) == "proxy");
  CHECK(proxied_client(v2_header(0x21, 0x00, "")) == "proxy");
  CHECK(proxied_client(v2_header(0x31, 0x11, tcp4)) == "invalid");
  CHECK(proxied_client(v2_header(0x21, 0x12, tcp4)) == "invalid");
  CHECK(proxied_client(v2_header(0x21, 0x21, tcp4)) == "invalid");
  CHECK(proxied_client(v2_header(0x21, 0x11, tcp4 + "\x20\x00\x05\x01"s)) == "invalid");
  CHECK(proxied_client(v2_header(0x20, 0x00, std::string(http::kProxyHeaderMax, '\0'))) == "invalid");
}

TEST_CASE("proxy: a connection counts for the client that a proxy names, not for the proxy or the previous tenant") {
  http::Shares shares;
  http::Shares::Share first(shares, "10.0.0.1:1"), second(shares, "10.0.0.1:2");
  CHECK(first.held() == 2);
  first.set_client("192.0.2.7:0");
  CHECK(first.held() == 1);
  first.prove("tenant");
  first.set_client("192.0.2.7:5");
  CHECK(first.proved());
  first.set_client("192.0.2.8:0");
  CHECK_FALSE(first.proved());
}

}  // namespace gabion::test
