// IP addresses and CIDR ranges. IPv4 is held in its IPv4-mapped form, so both spellings of an address compare equal. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

namespace gabion {

// An IPv6 address, or an IPv4 one as ::ffff:a.b.c.d, and how many of its leading bits count.
struct AddressRange {
  static constexpr unsigned kMappedBits = 96;  // the prefix of an IPv4-mapped address

  std::array<std::uint8_t, 16> address{};
  unsigned bits = 128;
  bool contains(const AddressRange& other) const;
};

// "203.0.113.0/24", "2001:db8::1"; nullopt for anything else.
std::optional<AddressRange> parse_address_range(std::string_view text);

}  // namespace gabion
