#include "gateway/iam_api/totp.h"

#include <fmt/format.h>

#include "common/bytes.h"
#include "common/crypto/digest.h"

namespace gabion::gateway::iam::api {
namespace {

constexpr WallMicros kStep = 30'000'000;
constexpr std::uint64_t kDrift = 1;

}  // namespace

std::uint64_t totp_step(WallMicros now) { return now / kStep; }

std::string totp_code(std::string_view seed, std::uint64_t step) {
  std::string counter;
  append_be64(counter, step);
  const std::string digest = hmac_sha1(seed, counter);
  // Four bytes from where the last half byte says, without the sign (RFC 4226 section 5.3).
  const std::size_t offset = static_cast<unsigned char>(digest.back()) & 15;
  const std::uint32_t number = __builtin_bswap32(load_le<std::uint32_t>(digest.data() + offset)) & 0x7fffffff;
  return fmt::format("{:06}", number % 1'000'000);
}

std::optional<std::uint64_t> check_totp(std::string_view seed, std::string_view code, WallMicros now, std::uint64_t last_used) {
  const std::uint64_t present = totp_step(now);
  std::optional<std::uint64_t> found;
  for (std::uint64_t step = present - kDrift; step <= present + kDrift; ++step) {
    if (equal_in_constant_time(totp_code(seed, step), code) && step > last_used) found = step;
  }
  return found;
}

std::optional<std::uint64_t> check_totp_pair(std::string_view seed, std::string_view first, std::string_view second,
                                             WallMicros now) {
  // Reading two codes takes a minute, so the first may be old already.
  for (std::uint64_t step = totp_step(now) - kDrift; step <= totp_step(now) + kDrift; ++step) {
    const bool good = equal_in_constant_time(totp_code(seed, step - 1), first);
    if (equal_in_constant_time(totp_code(seed, step), second) && good) return step;
  }
  return std::nullopt;
}

std::string base32_encode(std::string_view bytes) {
  constexpr std::string_view kAlphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
  std::string out;
  std::uint32_t buffer = 0;
  unsigned bits = 0;
  for (const char c : bytes) {
    buffer = (buffer << 8 | static_cast<unsigned char>(c)) & 0xffff;
    bits += 8;
    for (; bits >= 5; bits -= 5) out.push_back(kAlphabet[buffer >> (bits - 5) & 31]);
  }
  if (bits > 0) out.push_back(kAlphabet[buffer << (5 - bits) & 31]);
  return out;
}

}  // namespace gabion::gateway::iam::api
