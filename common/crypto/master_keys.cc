#include "common/crypto/master_keys.h"

#include <mutex>

#include "common/check.h"
#include "common/crypto/digest.h"
#include "common/encoding.h"

namespace gabion {

struct MasterKeys::State {
  std::mutex mutex;
  std::vector<SecretKey> keys;  // guarded by mutex
};

MasterKeys::MasterKeys(std::vector<SecretKey> keys) : state_(std::make_shared<State>()) { replace(std::move(keys)); }

std::vector<SecretKey> MasterKeys::all() const {
  const std::lock_guard lock(state_->mutex);
  return state_->keys;
}

void MasterKeys::replace(std::vector<SecretKey> keys) const {
  GABION_CHECK(!keys.empty(), "there is always a master key");
  const std::lock_guard lock(state_->mutex);
  state_->keys = std::move(keys);
}

std::string wrap(const MasterKeys& by, ByteView secret, std::string_view purpose, Rng& rng) {
  return wrap(by.current(), secret, purpose, rng);
}

Result<std::string> unwrap(const MasterKeys& by, std::string_view wrapped, std::string_view purpose) {
  Result<std::string> secret = Error(Errc::denied, "there is no master key");
  for (const SecretKey& key : by.all()) {
    secret = unwrap(key, wrapped, purpose);
    if (secret) break;
  }
  return secret;
}

std::string wrap_key(const MasterKeys& by, const SecretKey& key, std::string_view purpose, Rng& rng) {
  return wrap(by, key.view(), purpose, rng);
}

Result<SecretKey> unwrap_key(const MasterKeys& by, std::string_view wrapped, std::string_view purpose) {
  Result<SecretKey> secret = Error(Errc::denied, "there is no master key");
  for (const SecretKey& key : by.all()) {
    secret = unwrap_key(key, wrapped, purpose);
    if (secret) break;
  }
  return secret;
}

Result<bool> wrap_anew(const MasterKeys& by, std::string& wrapped, std::string_view purpose, Rng& rng) {
  if (unwrap(by.current(), wrapped, purpose)) return false;
  TRY(const std::string secret, unwrap(by, wrapped, purpose));
  wrapped = wrap(by, as_bytes(secret), purpose, rng);
  return true;
}

std::string fingerprint(const SecretKey& key) {
  return hex_encode(as_bytes(hmac_sha256(as_text(key.view()), "gabion master key")).first(16));
}

}  // namespace gabion
