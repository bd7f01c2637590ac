#include "common/crypto/key_shares.h"

#include <isa-l/erasure_code.h>

#include "common/check.h"

namespace gabion {
namespace {

SecretKey add_multiple(const SecretKey& sum, const SecretKey& term, std::uint8_t factor) {
  std::array<std::byte, kKeyBytes> bytes{};
  for (std::size_t i = 0; i < kKeyBytes; ++i) {
    bytes[i] = sum.view()[i] ^ std::byte{gf_mul(std::to_integer<std::uint8_t>(term.view()[i]), factor)};
  }
  return SecretKey(bytes);
}

}  // namespace

SecretKey share_at(std::uint8_t x, std::span<const SecretKey> coefficients) {
  GABION_CHECK(x != 0, "the share at 0 is the secret");
  SecretKey share;
  std::uint8_t power = 1;
  for (const SecretKey& coefficient : coefficients) {
    share = add_multiple(share, coefficient, power);
    power = gf_mul(power, x);
  }
  return share;
}

// Lagrange interpolation at 0.
SecretKey combine_shares(const std::map<std::uint8_t, SecretKey>& shares) {
  SecretKey secret;
  for (const auto& [x, share] : shares) {
    std::uint8_t weight = 1;
    for (const auto& other : shares) {
      if (other.first != x) weight = gf_mul(weight, gf_mul(other.first, gf_inv(other.first ^ x)));
    }
    secret = add_multiple(secret, share, weight);
  }
  return secret;
}

}  // namespace gabion
