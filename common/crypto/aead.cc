#include "common/crypto/aead.h"

#include <openssl/crypto.h>

#include "common/check.h"
#include "common/crypto/gcm.h"

namespace gabion {

SecretKey SecretKey::random(Rng& rng) {
  SecretKey key;
  rng.fill(key.bytes_);
  return key;
}

Result<SecretKey> SecretKey::from_raw(std::string_view raw) {
  if (raw.size() != kKeyBytes) return Error(Errc::invalid, "a key is exactly 32 bytes");
  SecretKey key;
  std::memcpy(key.bytes_.data(), raw.data(), kKeyBytes);
  return key;
}

SecretKey::~SecretKey() { OPENSSL_cleanse(bytes_.data(), bytes_.size()); }

std::string_view engine_name(AeadEngine engine) { return engine == AeadEngine::ipsec_mb ? "libipsec-mb" : "OpenSSL"; }

bool is_available(AeadEngine engine) { return engine == AeadEngine::openssl || has_ipsec_mb(); }

AeadEngine best_aead_engine() { return has_ipsec_mb() ? AeadEngine::ipsec_mb : AeadEngine::openssl; }

Aead::Aead(const SecretKey& key, AeadEngine engine)
    : gcm_(engine == AeadEngine::ipsec_mb ? make_ipsec_mb_gcm(key) : make_openssl_gcm(key)) {}
Aead::~Aead() = default;
Aead::Aead(Aead&&) noexcept = default;
Aead& Aead::operator=(Aead&&) noexcept = default;

void Aead::begin_seal(const Nonce& nonce, ByteView aad) { gcm_->begin_seal(nonce, aad); }

void Aead::update(ByteView plain, std::byte* out) { gcm_->update(plain, out); }

void Aead::finish_seal(MutableBytes tag) {
  GABION_CHECK(tag.size() >= kTagBytes, "there is room for the tag");
  gcm_->finish_seal(tag.data());
}

void Aead::seal(const Nonce& nonce, ByteView aad, ByteView plain, MutableBytes out) {
  GABION_CHECK(out.size() == plain.size() + kTagBytes, "the sealed form has the tag's size on top");
  begin_seal(nonce, aad);
  update(plain, out.data());
  finish_seal(out.subspan(plain.size()));
}

Result<void> Aead::open(const Nonce& nonce, ByteView aad, ByteView sealed, MutableBytes out) {
  if (sealed.size() < kTagBytes || out.size() != sealed.size() - kTagBytes) {
    return Error(Errc::corrupt, "encrypted data is shorter than its tag");
  }
  AeadTag tag{};
  std::memcpy(tag.data(), sealed.data() + out.size(), kTagBytes);
  const ByteView ciphertext = sealed.first(out.size());
  return open(nonce, aad, {&ciphertext, 1}, tag, out);
}

Result<void> Aead::open(const Nonce& nonce, ByteView aad, std::span<const ByteView> ciphertext, const AeadTag& tag,
                        MutableBytes out) {
  std::size_t size = 0;
  for (const ByteView piece : ciphertext) size += piece.size();
  GABION_CHECK(size == out.size(), "the plaintext has the size of the ciphertext");
  if (!gcm_->open(nonce, aad, ciphertext, tag, out.data())) {
    OPENSSL_cleanse(out.data(), out.size());
    return Error(Errc::corrupt, "encrypted data does not match its authentication tag");
  }
  return {};
}

std::string wrap(const SecretKey& by, ByteView secret, std::string_view purpose, Rng& rng) {
  Nonce nonce;
  rng.fill(nonce);
  std::string out(kNonceBytes + secret.size() + kTagBytes, '\0');
  std::memcpy(out.data(), nonce.data(), kNonceBytes);
  Aead aead(by);
  aead.seal(nonce, as_bytes(purpose), secret, std::as_writable_bytes(std::span(out)).subspan(kNonceBytes));
  return out;
}

Result<std::string> unwrap(const SecretKey& by, std::string_view wrapped, std::string_view purpose) {
  if (wrapped.size() < kNonceBytes + kTagBytes) return Error(Errc::denied, "a wrapped secret is shorter than its tag");
  Nonce nonce;
  std::memcpy(nonce.data(), wrapped.data(), kNonceBytes);
  std::string plain(wrapped.size() - kNonceBytes - kTagBytes, '\0');
  Aead aead(by);
  if (!aead.open(nonce, as_bytes(purpose), as_bytes(wrapped.substr(kNonceBytes)), std::as_writable_bytes(std::span(plain)))) {
    return Error(Errc::denied, "a secret could not be unwrapped: it was wrapped by another key, or destroyed");
  }
  return plain;
}

std::string wrap_key(const SecretKey& by, const SecretKey& key, std::string_view purpose, Rng& rng) {
  return wrap(by, key.view(), purpose, rng);
}

Result<SecretKey> unwrap_key(const SecretKey& by, std::string_view wrapped, std::string_view purpose) {
  if (wrapped.size() != kNonceBytes + kKeyBytes + kTagBytes) return Error(Errc::denied, "a wrapped key is 60 bytes");
  Nonce nonce;
  std::memcpy(nonce.data(), wrapped.data(), kNonceBytes);
  std::array<std::byte, kKeyBytes> plain{};
  Aead aead(by);
  if (!aead.open(nonce, as_bytes(purpose), as_bytes(wrapped.substr(kNonceBytes)), plain)) {
    return Error(Errc::denied, "a key could not be unwrapped: it was wrapped by another key, or destroyed");
  }
  SecretKey key(plain);
  OPENSSL_cleanse(plain.data(), plain.size());
  return key;
}

}  // namespace gabion
