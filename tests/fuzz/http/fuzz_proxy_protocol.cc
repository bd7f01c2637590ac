// Any bytes at the start of a connection are parsed safely. A reader that takes only the missing bytes ends exactly at the end of
// the header, within the size limit, and gets the same result as one that has all bytes at once.
#include <cstddef>
#include <cstdint>

#include "common/check.h"
#include "gateway/http/proxy_protocol.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace gabion::gateway::http;
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  const auto whole = parse_proxy_header(input);
  for (std::size_t read = 0; read <= size;) {
    GABION_CHECK(read <= kProxyHeaderMax, "a header exceeds the limit");
    const auto header = parse_proxy_header(input.substr(0, read));
    if (!header) {
      GABION_CHECK(!whole, "a prefix of a valid header is rejected");
      break;
    }
    read += header->missing;
    if (header->missing != 0) continue;
    const auto text = [](const ProxyHeader& h) { return h.client ? h.client->to_string() : std::string(); };
    GABION_CHECK(whole && text(*whole) == text(*header) && whole->encrypted == header->encrypted,
                 "the result depends on the reads");
    const auto shorter = parse_proxy_header(input.substr(0, read - 1));
    GABION_CHECK(shorter && shorter->missing == 1, "bytes after the header were consumed");
    break;
  }
  return 0;
}
