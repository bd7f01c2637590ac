// NodeKey encrypts what a node keeps on its drives beside the shards: metadata, logs and small files. A handle: copies share the
// key. It has none while the node's drives must stay readable by the previous release, and gets one once. Thread-safe.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "common/crypto/aead.h"

namespace gabion {

// HMAC-SHA-256 of the label.
SecretKey derive_key(const SecretKey& from, std::string_view label);

class NodeKey {
 public:
  static constexpr std::size_t kSaltBytes = 16;
  static constexpr std::size_t kOverhead = kSaltBytes + kTagBytes;  // of encrypt()

  NodeKey();
  // At most once. `rng` is thread-safe, and outlives all copies.
  void set(const SecretKey& key, Rng& rng) const;
  // False: what is written stays plaintext.
  bool is_set() const;
  const SecretKey& secret() const;  // only if is_set()

  // AES-256-GCM under a key for this message alone, so there is no limit to their number. Only if is_set().
  std::string encrypt(ByteView plain, std::string_view purpose) const;
  // corrupt: it is damaged, or has another purpose or key. denied: there is no key.
  Result<std::string> decrypt(std::string_view encrypted, std::string_view purpose) const;

  // For a cipher of the caller's: a random salt, and the key that belongs to a salt. Only if is_set().
  std::string new_salt() const;
  SecretKey derive(std::string_view salt, std::string_view purpose) const;

 private:
  struct State;
  std::shared_ptr<State> state_;
};

}  // namespace gabion
