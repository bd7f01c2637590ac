// The input is three lines: X-Forwarded-For, X-Forwarded-Proto and Forwarded. Any values are parsed safely, and nothing that a
// client writes changes the result once a trusted proxy has appended the client's real address.
#include <cstddef>
#include <cstdint>

#include "common/check.h"
#include "common/text.h"
#include "gateway/http/forwarded.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace gabion;
  using namespace gabion::gateway::http;
  auto lines = split({reinterpret_cast<const char*>(data), size}, '\n');
  lines.resize(3);
  const std::vector<Header> sent{{"x-forwarded-for", std::string(lines[0])},
                                 {"x-forwarded-proto", std::string(lines[1])},
                                 {"forwarded", std::string(lines[2])}};
  const AddressRange trusted[] = {*parse_address_range("10.0.0.0/8"), *parse_address_range("fd00::/8")};
  const Sender proxy{*Endpoint::parse("10.0.0.1:1"), false};

  if (const auto client = find_client(sent, proxy, trusted, ProxyHeaders::automatic)) {
    const auto again = Endpoint::parse(client->endpoint.to_string());
    GABION_CHECK(again && again->ip.address == client->endpoint.ip.address, "an endpoint changes when it is printed and parsed");
  }

  for (const ProxyHeaders kind : {ProxyHeaders::x_forwarded, ProxyHeaders::forwarded}) {
    std::vector<Header> headers = sent;
    if (kind == ProxyHeaders::forwarded)
      headers.push_back({"forwarded", R"(for="192.0.2.7:5";proto=http)"});
    else
      headers.insert(headers.end(), {{"x-forwarded-for", "192.0.2.7:5"}, {"x-forwarded-proto", "http"}});
    for (const ProxyHeaders accepted : {kind, ProxyHeaders::automatic}) {
      const auto client = find_client(headers, proxy, trusted, accepted);
      if (!client && accepted == ProxyHeaders::automatic) continue;
      GABION_CHECK(client && client->endpoint.ip.address == Endpoint::parse("192.0.2.7")->ip.address && !client->encrypted,
                   "a client forged its address or scheme");
    }
  }
  return 0;
}
