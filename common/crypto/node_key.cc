#include "common/crypto/node_key.h"

#include <atomic>

#include "common/check.h"
#include "common/crypto/digest.h"

namespace gabion {

SecretKey derive_key(const SecretKey& from, std::string_view label) {
  return *SecretKey::from_raw(hmac_sha256(as_text(from.view()), label));
}

struct NodeKey::State {
  SecretKey key;
  std::atomic<Rng*> rng{nullptr};  // stored after the key
};

NodeKey::NodeKey() : state_(std::make_shared<State>()) {}

void NodeKey::set(const SecretKey& key, Rng& rng) const {
  GABION_CHECK(!is_set(), "a node has one key");
  state_->key = key;
  state_->rng = &rng;
}

bool NodeKey::is_set() const { return state_->rng != nullptr; }

const SecretKey& NodeKey::secret() const {
  GABION_CHECK(is_set(), "the node has its key");
  return state_->key;
}

std::string NodeKey::new_salt() const {
  GABION_CHECK(is_set(), "the node has its key");
  std::string salt(kSaltBytes, '\0');
  state_->rng.load()->fill(std::as_writable_bytes(std::span(salt)));
  return salt;
}

SecretKey NodeKey::derive(std::string_view salt, std::string_view purpose) const {
  return derive_key(secret(), std::string(salt).append(purpose));
}

std::string NodeKey::encrypt(ByteView plain, std::string_view purpose) const {
  std::string out = new_salt();
  Aead cipher(derive(out, purpose));
  out.resize(plain.size() + kOverhead);
  cipher.seal(Nonce{}, {}, plain, std::as_writable_bytes(std::span(out)).subspan(kSaltBytes));
  return out;
}

Result<std::string> NodeKey::decrypt(std::string_view encrypted, std::string_view purpose) const {
  if (!is_set()) return Error(Errc::denied, "the data is encrypted, and the node's key is missing");
  if (encrypted.size() < kOverhead) return Error(Errc::corrupt, "encrypted data is shorter than its tag");
  std::string plain(encrypted.size() - kOverhead, '\0');
  Aead cipher(derive(encrypted.substr(0, kSaltBytes), purpose));
  TRY_OK(cipher.open(Nonce{}, {}, as_bytes(encrypted.substr(kSaltBytes)), std::as_writable_bytes(std::span(plain))));
  return plain;
}

}  // namespace gabion
