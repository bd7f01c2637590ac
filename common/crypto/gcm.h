// What Aead needs of a library that implements AES-256-GCM. For common/crypto alone.
#pragma once

#include <memory>
#include <span>

#include "common/crypto/aead.h"

namespace gabion {

// Holds an expanded key, and wipes it when destroyed. Nonces have kNonceBytes and tags kTagBytes.
class Gcm {
 public:
  virtual ~Gcm() = default;
  virtual void begin_seal(const Nonce& nonce, ByteView aad) = 0;
  virtual void update(ByteView plain, std::byte* out) = 0;
  virtual void finish_seal(std::byte* tag) = 0;
  // False when the tag does not match.
  virtual bool open(const Nonce& nonce, ByteView aad, std::span<const ByteView> ciphertext, AeadTag tag, std::byte* out) = 0;
};

std::unique_ptr<Gcm> make_openssl_gcm(const SecretKey& key);

// Whether Intel's library is installed in the version that the program was built for, and has code for this processor.
bool has_ipsec_mb();
// Only if has_ipsec_mb().
std::unique_ptr<Gcm> make_ipsec_mb_gcm(const SecretKey& key);

}  // namespace gabion
