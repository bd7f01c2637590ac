// The encryption that MinIO's admin clients put around bodies with secrets: a salt (32 bytes), the cipher's number (1), a nonce
// (8), and then chunks of 16 KiB with a tag each. The key comes from the caller's secret key and the salt. Pure.
// Source: the description of the format in minio-py's crypto.py
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include "common/result.h"
#include "common/rng.h"

namespace gabion::serve::mc {

inline constexpr std::size_t kSaltBytes = 32;

struct EnvelopeKey {
  std::string salt, key;
};

// invalid unless the text has the shape of an envelope with a known cipher. Cheap.
Result<std::string> salt_of(std::string_view envelope);
// Argon2id: blocks the thread and holds 64 MiB. The sender chooses neither cost. Empty: there was no memory.
std::string derive_key(std::string secret, std::string salt);

// invalid if it was changed, cut short, or made with another key.
Result<std::string> open_envelope(const EnvelopeKey& key, std::string_view envelope);
std::string seal_envelope(const EnvelopeKey& key, std::string_view plain, Rng& rng);

}  // namespace gabion::serve::mc
