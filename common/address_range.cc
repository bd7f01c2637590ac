#include "common/address_range.h"

#include <arpa/inet.h>

#include <algorithm>
#include <string>

#include "common/text.h"

namespace gabion {

bool AddressRange::contains(const AddressRange& other) const {
  if (other.bits < bits) return false;
  const unsigned whole = bits / 8;
  if (!std::equal(address.begin(), address.begin() + whole, other.address.begin())) return false;
  const unsigned rest = bits % 8;
  return rest == 0 || (address[whole] ^ other.address[whole]) >> (8 - rest) == 0;
}

std::optional<AddressRange> parse_address_range(std::string_view text) {
  if (text.find('\0') != std::string_view::npos) return std::nullopt;
  AddressRange out;
  const std::size_t slash = text.find('/');
  const std::string host(text.substr(0, slash));
  const bool v4 = inet_pton(AF_INET, host.c_str(), out.address.data() + AddressRange::kMappedBits / 8) == 1;
  if (v4)
    out.address[10] = out.address[11] = 0xff;
  else if (inet_pton(AF_INET6, host.c_str(), out.address.data()) != 1)
    return std::nullopt;
  if (slash == std::string_view::npos) return out;
  const auto bits = parse_u64(text.substr(slash + 1));
  if (!bits || *bits > (v4 ? 32 : 128)) return std::nullopt;
  out.bits = static_cast<unsigned>(*bits) + (v4 ? AddressRange::kMappedBits : 0);
  return out;
}

}  // namespace gabion
