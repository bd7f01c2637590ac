// A recovery code is a key as people copy it: 64 hexadecimal digits in groups of eight. Pure.
#pragma once

#include <string>
#include <string_view>

#include "common/crypto/aead.h"

namespace gabion::serve {

inline constexpr const char* kRecoveryCodeVariable = "GABION_RECOVERY_CODE";

std::string recovery_code_of(const SecretKey& key);
// In any case, and with any separators.
Result<SecretKey> parse_recovery_code(std::string_view text);

}  // namespace gabion::serve
