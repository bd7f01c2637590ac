#include "gateway/iam_api/totp.h"

#include <catch2/catch_test_macros.hpp>

namespace gabion::gateway::iam::api {
namespace {

constexpr std::string_view kSeed = "12345678901234567890";
constexpr WallMicros kSecond = 1'000'000;

TEST_CASE("codes are those of RFC 6238") {
  // Appendix B, the last six digits.
  const std::pair<std::uint64_t, std::string_view> published[] = {
      {59, "287082"},         {1111111109, "081804"}, {1111111111, "050471"},
      {1234567890, "005924"}, {2000000000, "279037"}, {20000000000, "353130"}};
  for (const auto& [seconds, code] : published) CHECK(totp_code(kSeed, totp_step(seconds * kSecond)) == code);
}

TEST_CASE("a code is good in its half minute and the ones beside it, once") {
  const WallMicros now = 1111111111 * kSecond;
  const std::uint64_t step = totp_step(now);
  for (const std::uint64_t near : {step - 1, step, step + 1}) CHECK(check_totp(kSeed, totp_code(kSeed, near), now, 0) == near);
  for (const std::uint64_t far : {step - 2, step + 2}) CHECK_FALSE(check_totp(kSeed, totp_code(kSeed, far), now, 0));
  CHECK_FALSE(check_totp(kSeed, totp_code(kSeed, step), now, step));
  CHECK_FALSE(check_totp(kSeed, totp_code(kSeed, step - 1), now, step));
  CHECK(check_totp(kSeed, totp_code(kSeed, step + 1), now, step) == step + 1);
  CHECK_FALSE(check_totp(kSeed, "", now, 0));
  CHECK_FALSE(check_totp(kSeed, totp_code(kSeed, step) + "0", now, 0));
}

TEST_CASE("a device is introduced by two codes that follow each other") {
  const WallMicros now = 1111111111 * kSecond;
  const std::uint64_t step = totp_step(now);
  const auto pair = [&](std::uint64_t first, std::uint64_t second) {
    return check_totp_pair(kSeed, totp_code(kSeed, first), totp_code(kSeed, second), now);
  };
  CHECK(pair(step - 1, step) == step);
  CHECK(pair(step - 2, step - 1) == step - 1);
  CHECK(pair(step, step + 1) == step + 1);
  CHECK_FALSE(pair(step, step));
  CHECK_FALSE(pair(step, step - 1));
  CHECK_FALSE(pair(step - 3, step - 2));
}

TEST_CASE("seeds are written as RFC 4648 has base 32, without padding") {
  const std::pair<std::string_view, std::string_view> published[] = {
      {"", ""},         {"f", "MY"},          {"fo", "MZXQ"},         {"foo", "MZXW6"},
      {"foob", "MZXW6YQ"}, {"fooba", "MZXW6YTB"}, {"foobar", "MZXW6YTBOI"}};
  for (const auto& [bytes, text] : published) CHECK(base32_encode(bytes) == text);
}

}  // namespace
}  // namespace gabion::gateway::iam::api
