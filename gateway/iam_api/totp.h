// One-time passwords by the clock (RFC 6238: HMAC-SHA1, 30 seconds, six digits), as authenticator apps show them. Pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/clock.h"

namespace gabion::gateway::iam::api {

inline constexpr std::size_t kTotpSeedBytes = 40;  // a multiple of 5: strict decoders of base 32 then miss no padding

// Counts the half minutes since 1970.
std::uint64_t totp_step(WallMicros now);
std::string totp_code(std::string_view seed, std::uint64_t step);

// The step that `code` is of: the present one or a neighbour, as clocks drift. None up to `last_used` counts, which makes a code
// good for one use. nullopt when it is not right.
std::optional<std::uint64_t> check_totp(std::string_view seed, std::string_view code, WallMicros now, std::uint64_t last_used);

// The step of the second of two codes that follow each other, as they are asked for when a device is introduced.
std::optional<std::uint64_t> check_totp_pair(std::string_view seed, std::string_view first, std::string_view second,
                                             WallMicros now);

// RFC 4648 section 6, without padding: how apps take a seed.
std::string base32_encode(std::string_view bytes);

}  // namespace gabion::gateway::iam::api
