#include "server/minio/envelope.h"

#include <argon2.h>
#include <openssl/evp.h>
#include <sys/mman.h>
#include <cstdint>
#include <memory>
#include "common/check.h"
#include "common/crypto/aead.h"

namespace gabion::serve::mc {
namespace {

constexpr std::size_t kNoncePrefixBytes = 8, kHeadBytes = kSaltBytes + 1 + kNoncePrefixBytes;
constexpr std::size_t kChunkBytes = 16 * KiB;
constexpr std::uint32_t kArgonKiB = 64 * 1024, kArgonLanes = 4;
constexpr char kAesGcm = 0, kChaChaPoly = 1;  // clients take the second on processors without AES

std::uint8_t* octets(std::string& text) { return reinterpret_cast<std::uint8_t*>(text.data()); }

// The allocator would keep a freed block for a while, and may take another one meanwhile.
int map_memory(std::uint8_t** memory, std::size_t bytes) {
  void* const mapped = ::mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  *memory = mapped == MAP_FAILED ? nullptr : static_cast<std::uint8_t*>(mapped);
  return *memory == nullptr ? ARGON2_MEMORY_ALLOCATION_ERROR : ARGON2_OK;
}

void unmap_memory(std::uint8_t* memory, std::size_t bytes) { ::munmap(memory, bytes); }

// The chunks of one envelope, in order. Each authenticates the tag of an empty chunk 0, and whether it is the last.
class Chunks {
 public:
  Chunks(const EnvelopeKey& key, std::string_view head)
      : cipher_(head[kSaltBytes] == kAesGcm ? EVP_aes_256_gcm() : EVP_chacha20_poly1305()),
        key_(key.key),
        prefix_(head.substr(kSaltBytes + 1, kNoncePrefixBytes)) {
    GABION_CHECK(key_.size() == kKeyBytes, "the key was derived");
    first_tag_ = seal({}, false);
  }

  std::string seal(std::string text, bool is_last) {
    std::string tag(kTagBytes, '\0');
    const bool sealed = crypt(text, is_last, true) && finish() && exchange_tag(EVP_CTRL_AEAD_GET_TAG, tag);
    GABION_CHECK(sealed, "OpenSSL encrypts");
    return text + tag;
  }

  Result<std::string> open(std::string_view chunk, bool is_last) {
    if (chunk.size() < kTagBytes) return Error(Errc::invalid, "the encrypted body is cut short");
    std::string text(chunk.substr(0, chunk.size() - kTagBytes)), tag(chunk.substr(text.size()));
    if (crypt(text, is_last, false) && exchange_tag(EVP_CTRL_AEAD_SET_TAG, tag) && finish()) return text;
    return Error(Errc::invalid, "the body cannot be decrypted with the caller's secret key");
  }

 private:
  bool crypt(std::string& text, bool is_last, bool encrypts) {
    std::string nonce = prefix_;
    for (unsigned shift = 0; shift < 32; shift += 8) nonce.push_back(static_cast<char>(number_ >> shift));
    std::string associated = number_++ == 0 ? std::string() : (is_last ? '\x80' : '\0') + first_tag_;
    int length = 0;
    return context_ && EVP_CipherInit_ex(context_.get(), cipher_, nullptr, octets(key_), octets(nonce), encrypts ? 1 : 0) == 1 &&
           EVP_CipherUpdate(context_.get(), nullptr, &length, octets(associated), static_cast<int>(associated.size())) == 1 &&
           EVP_CipherUpdate(context_.get(), octets(text), &length, octets(text), static_cast<int>(text.size())) == 1;
  }
  bool finish() {
    std::uint8_t none[EVP_MAX_BLOCK_LENGTH];
    int length = 0;
    return EVP_CipherFinal_ex(context_.get(), none, &length) == 1;
  }
  bool exchange_tag(int direction, std::string& tag) {
    return EVP_CIPHER_CTX_ctrl(context_.get(), direction, static_cast<int>(tag.size()), tag.data()) == 1;
  }

  const std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> context_{EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free};
  const EVP_CIPHER* const cipher_;
  std::string key_, prefix_, first_tag_;
  std::uint32_t number_ = 0;
};

}  // namespace

Result<std::string> salt_of(std::string_view envelope) {
  if (envelope.size() < kHeadBytes + kTagBytes || (envelope[kSaltBytes] != kAesGcm && envelope[kSaltBytes] != kChaChaPoly)) {
    return Error(Errc::invalid, "the body must be encrypted with Argon2id and AES-GCM or ChaCha20-Poly1305");
  }
  return std::string(envelope.substr(0, kSaltBytes));
}

std::string derive_key(std::string secret, std::string salt) {
  std::string key(kKeyBytes, '\0');
  argon2_context context{};
  context.out = octets(key);
  context.outlen = kKeyBytes;
  context.pwd = octets(secret);
  context.pwdlen = static_cast<std::uint32_t>(secret.size());
  context.salt = octets(salt);
  context.saltlen = static_cast<std::uint32_t>(salt.size());
  context.t_cost = 1;
  context.m_cost = kArgonKiB;
  context.lanes = kArgonLanes;
  context.threads = 1;
  context.allocate_cbk = map_memory;
  context.free_cbk = unmap_memory;
  context.version = ARGON2_VERSION_13;
  return argon2id_ctx(&context) == ARGON2_OK ? key : std::string();
}

Result<std::string> open_envelope(const EnvelopeKey& key, std::string_view envelope) {
  TRY_OK(salt_of(envelope));
  Chunks chunks(key, envelope);
  std::string plain;
  for (envelope.remove_prefix(kHeadBytes); !envelope.empty();) {
    const std::string_view chunk = envelope.substr(0, kChunkBytes + kTagBytes);
    envelope.remove_prefix(chunk.size());
    TRY(const std::string piece, chunks.open(chunk, envelope.empty()));
    plain += piece;
  }
  return plain;
}

std::string seal_envelope(const EnvelopeKey& key, std::string_view plain, Rng& rng) {
  std::string out = key.salt + kAesGcm + std::string(kNoncePrefixBytes, '\0');
  rng.fill(std::as_writable_bytes(std::span(out).last(kNoncePrefixBytes)));
  Chunks chunks(key, out);
  do {
    const std::string_view chunk = plain.substr(0, kChunkBytes);
    plain.remove_prefix(chunk.size());
    out += chunks.seal(std::string(chunk), plain.empty());
  } while (!plain.empty());
  return out;
}

}  // namespace gabion::serve::mc
