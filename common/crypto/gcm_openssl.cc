#include <openssl/evp.h>

#include "common/check.h"
#include "common/crypto/gcm.h"

namespace gabion {
namespace {

class OpensslGcm final : public Gcm {
 public:
  explicit OpensslGcm(const SecretKey& key) : key_(key) {}

  void begin_seal(const Nonce& nonce, ByteView aad) override {
    GABION_CHECK(begin(sealing_, kEncrypt, nonce, aad), "encryption must start");
  }

  void update(ByteView plain, std::byte* out) override { GABION_CHECK(pass(sealing_, plain, out), "encryption must not fail"); }

  void finish_seal(std::byte* tag) override {
    GABION_CHECK(finish(sealing_) && exchange_tag(sealing_, EVP_CTRL_GCM_GET_TAG, tag), "encryption must not fail");
  }

  bool open(const Nonce& nonce, ByteView aad, std::span<const ByteView> ciphertext, AeadTag tag, std::byte* out) override {
    if (!begin(opening_, kDecrypt, nonce, aad)) return false;
    for (const ByteView piece : ciphertext) {
      if (!pass(opening_, piece, out)) return false;
      out += piece.size();
    }
    return exchange_tag(opening_, EVP_CTRL_GCM_SET_TAG, tag.data()) && finish(opening_);
  }

 private:
  struct Free {
    void operator()(EVP_CIPHER_CTX* context) const { EVP_CIPHER_CTX_free(context); }
  };
  using Cipher = std::unique_ptr<EVP_CIPHER_CTX, Free>;
  static constexpr int kDecrypt = 0;
  static constexpr int kEncrypt = 1;

  static const unsigned char* raw(ByteView bytes) { return reinterpret_cast<const unsigned char*>(bytes.data()); }

  // Each direction expands the key on its first use.
  bool begin(Cipher& cipher, int direction, const Nonce& nonce, ByteView aad) const {
    static EVP_CIPHER* const aes_256_gcm = EVP_CIPHER_fetch(nullptr, "AES-256-GCM", nullptr);
    if (!cipher) {
      cipher.reset(EVP_CIPHER_CTX_new());
      const int ok = EVP_CipherInit_ex2(cipher.get(), aes_256_gcm, raw(key_.view()), nullptr, direction, nullptr);
      GABION_CHECK(ok == 1, "AES-256-GCM must initialise");
    }
    return EVP_CipherInit_ex2(cipher.get(), nullptr, nullptr, raw(nonce), direction, nullptr) == 1 && pass(cipher, aad, nullptr);
  }
  // Without `out`, the bytes are additional data.
  static bool pass(const Cipher& cipher, ByteView bytes, std::byte* out) {
    const int size = static_cast<int>(bytes.size());
    int n = 0;
    if (size == 0) return true;
    return EVP_CipherUpdate(cipher.get(), reinterpret_cast<unsigned char*>(out), &n, raw(bytes), size) == 1 && n == size;
  }
  static bool finish(const Cipher& cipher) {
    std::array<unsigned char, kTagBytes> none{};
    int n = 0;
    return EVP_CipherFinal_ex(cipher.get(), none.data(), &n) == 1;
  }
  static bool exchange_tag(const Cipher& cipher, int how, std::byte* tag) {
    return EVP_CIPHER_CTX_ctrl(cipher.get(), how, static_cast<int>(kTagBytes), tag) == 1;
  }

  const SecretKey key_;
  Cipher sealing_;
  Cipher opening_;
};

}  // namespace

std::unique_ptr<Gcm> make_openssl_gcm(const SecretKey& key) { return std::make_unique<OpensslGcm>(key); }

}  // namespace gabion
