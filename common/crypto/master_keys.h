// MasterKeys are what the secrets of a cluster are wrapped by in the end: one key, and two while another takes its place. A
// handle: copies share the keys, so whoever wraps and unwraps hears of a change at once. Thread-safe.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "common/crypto/aead.h"

namespace gabion {

class MasterKeys {
 public:
  MasterKeys() : MasterKeys(SecretKey()) {}
  MasterKeys(const SecretKey& only) : MasterKeys(std::vector{only}) {}  // NOLINT: a key alone is what a cluster mostly has
  explicit MasterKeys(std::vector<SecretKey> keys);

  // The first one wraps, each may unwrap. Never empty.
  std::vector<SecretKey> all() const;
  SecretKey current() const { return all().front(); }
  void replace(std::vector<SecretKey> keys) const;

 private:
  struct State;
  std::shared_ptr<State> state_;
};

// As those of common/crypto/aead.h: what is wrapped by any of the keys can be unwrapped.
std::string wrap(const MasterKeys& by, ByteView secret, std::string_view purpose, Rng& rng);
Result<std::string> unwrap(const MasterKeys& by, std::string_view wrapped, std::string_view purpose);
std::string wrap_key(const MasterKeys& by, const SecretKey& key, std::string_view purpose, Rng& rng);
Result<SecretKey> unwrap_key(const MasterKeys& by, std::string_view wrapped, std::string_view purpose);

// The same secret, wrapped by the current key. False: it is already, and `wrapped` stays as it is. denied: by none of the keys.
Result<bool> wrap_anew(const MasterKeys& by, std::string& wrapped, std::string_view purpose, Rng& rng);

// Names a key without telling anything of it: 32 hexadecimal digits.
std::string fingerprint(const SecretKey& key);

}  // namespace gabion
