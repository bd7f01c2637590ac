// SecretBox seals what must not be read from the records of accounts: secret keys, seeds of second factors. Its key comes from
// the master key. Thread-safe.
#pragma once

#include <string>
#include <string_view>

#include "common/crypto/digest.h"
#include "common/crypto/master_keys.h"

namespace gabion::gateway::iam {

class SecretBox {
 public:
  explicit SecretBox(MasterKeys master) : master_(std::move(master)) {}
  // `owner` binds it to its place: the id of the access key, or of the device.
  std::string seal(std::string_view secret, std::string_view owner, Rng& rng) const {
    return wrap(key_of(master_.current()), as_bytes(secret), owner, rng);
  }
  // denied: it was sealed under another master key, or for another owner.
  Result<std::string> open(std::string_view sealed, std::string_view owner) const { return unwrap(keys(), sealed, owner); }
  // By the master key of now. False: it is already.
  Result<bool> seal_anew(std::string& sealed, std::string_view owner, Rng& rng) const {
    return wrap_anew(keys(), sealed, owner, rng);
  }

 private:
  static SecretKey key_of(const SecretKey& master) {
    return *SecretKey::from_raw(hmac_sha256(as_text(master.view()), "gabion account secrets"));
  }
  MasterKeys keys() const {
    std::vector<SecretKey> keys;
    for (const SecretKey& master : master_.all()) keys.push_back(key_of(master));
    return MasterKeys(std::move(keys));
  }

  const MasterKeys master_;
};

}  // namespace gabion::gateway::iam
