// Shamir's secret sharing of a key, byte by byte over GF(2^8). Pure.
#pragma once

#include <cstdint>
#include <map>
#include <span>

#include "common/crypto/aead.h"

namespace gabion {

// The value at `x`, which is not 0, of the polynomial with these coefficients. The first is the secret and the others are random;
// their number is the threshold.
SecretKey share_at(std::uint8_t x, std::span<const SecretKey> coefficients);
// The secret, from shares by their x. Fewer than the threshold give an unrelated key.
SecretKey combine_shares(const std::map<std::uint8_t, SecretKey>& shares);

}  // namespace gabion
