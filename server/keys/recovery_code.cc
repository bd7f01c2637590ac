#include "server/keys/recovery_code.h"

#include <cctype>

#include "common/encoding.h"

namespace gabion::serve {

std::string recovery_code_of(const SecretKey& key) {
  constexpr std::size_t kGroup = 8;
  std::string code = hex_encode(key.view());
  for (std::size_t at = kGroup; at < code.size(); at += kGroup + 1) code.insert(at, "-");
  return code;
}

Result<SecretKey> parse_recovery_code(std::string_view text) {
  std::string digits(text);
  std::erase_if(digits, [](unsigned char character) { return std::isalnum(character) == 0; });
  const auto key = SecretKey::from_raw(hex_decode(digits).value_or(""));
  return key ? key : Error(Errc::invalid, "a recovery code has 64 hexadecimal digits, in eight groups");
}

}  // namespace gabion::serve
