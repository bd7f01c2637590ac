// What the sync client needs of common/crypto and rng.h, on BCrypt instead of OpenSSL and ISA-L.
#include <windows.h>
#include <algorithm>
#include <array>
#include <boost/crc.hpp>
#include "common/check.h"
#include "common/crypto/crc.h"
#include "common/crypto/digest.h"
#include "common/crypto/keystream.h"
#include "common/rng.h"

namespace gabion {
namespace {

constexpr std::size_t kAesBlockBytes = 16;

void require_success(NTSTATUS status) { GABION_CHECK(status >= 0, "the cryptography of Windows must not fail"); }

// BCrypt declares its inputs without const.
PUCHAR bytes_at(const void* data) { return static_cast<PUCHAR>(const_cast<void*>(data)); }

ULONG length_of(std::size_t size) {
  GABION_CHECK(size <= ULONG_MAX, "BCrypt counts in 32 bits");
  return static_cast<ULONG>(size);
}

BCRYPT_ALG_HANDLE open_algorithm(const wchar_t* name, ULONG flags = 0) {
  BCRYPT_ALG_HANDLE algorithm = nullptr;
  require_success(BCryptOpenAlgorithmProvider(&algorithm, name, nullptr, flags));
  return algorithm;
}

}  // namespace

struct Digest::State {
  std::unique_ptr<void, decltype(&BCryptDestroyHash)> hash{nullptr, BCryptDestroyHash};
};

Digest::Digest(DigestKind kind) : state_(std::make_unique<State>()) {
  GABION_CHECK(kind == DigestKind::sha256, "the sync client uses no other digest");
  static auto* const kAlgorithm = open_algorithm(BCRYPT_SHA256_ALGORITHM);
  BCRYPT_HASH_HANDLE hash = nullptr;
  require_success(BCryptCreateHash(kAlgorithm, &hash, nullptr, 0, nullptr, 0, BCRYPT_HASH_REUSABLE_FLAG));
  state_->hash.reset(hash);
}

Digest::~Digest() = default;
Digest::Digest(Digest&&) noexcept = default;
Digest& Digest::operator=(Digest&&) noexcept = default;

void Digest::update(ByteView bytes) {
  if (!bytes.empty()) require_success(BCryptHashData(state_->hash.get(), bytes_at(bytes.data()), length_of(bytes.size()), 0));
}

std::string Digest::finish() {
  std::string out(32, '\0');
  require_success(BCryptFinishHash(state_->hash.get(), bytes_at(out.data()), length_of(out.size()), 0));
  return out;
}

std::string sha256(ByteView bytes) {
  Digest digest(DigestKind::sha256);
  digest.update(bytes);
  return digest.finish();
}

std::string hmac_sha256(std::string_view key, std::string_view message) {
  static auto* const kAlgorithm = open_algorithm(BCRYPT_SHA256_ALGORITHM, BCRYPT_ALG_HANDLE_HMAC_FLAG);
  std::string out(32, '\0');
  require_success(BCryptHash(kAlgorithm, bytes_at(key.data()), length_of(key.size()), bytes_at(message.data()),
                             length_of(message.size()), bytes_at(out.data()), length_of(out.size())));
  return out;
}

std::uint32_t crc32c(std::uint32_t sofar, ByteView bytes) {
  boost::crc_optimal<32, 0x1EDC6F41, 0xFFFFFFFF, 0xFFFFFFFF, true, true> crc(__builtin_bitreverse32(~sofar));
  crc.process_bytes(bytes.data(), bytes.size());
  return crc.checksum();
}

void SystemRng::fill(std::span<std::byte> out) {
  require_success(BCryptGenRandom(nullptr, bytes_at(out.data()), length_of(out.size()), BCRYPT_USE_SYSTEM_PREFERRED_RNG));
}

SecretKey::~SecretKey() { SecureZeroMemory(bytes_.data(), bytes_.size()); }

struct Keystream::Context {
  BCRYPT_KEY_HANDLE key = nullptr;
  std::uint64_t position = 0;
};

void Keystream::Free::operator()(Context* context) const {
  BCryptDestroyKey(context->key);
  delete context;
}

Keystream::Keystream(const SecretKey& key, std::uint64_t position) : context_(new Context{nullptr, position}) {
  static auto* const kAlgorithm = open_algorithm(BCRYPT_AES_ALGORITHM);
  require_success(BCryptGenerateSymmetricKey(kAlgorithm, &context_->key, nullptr, 0, bytes_at(key.view().data()), kKeyBytes, 0));
  require_success(
      BCryptSetProperty(context_->key, BCRYPT_CHAINING_MODE, bytes_at(BCRYPT_CHAIN_MODE_ECB), sizeof BCRYPT_CHAIN_MODE_ECB, 0));
}

// BCrypt has no counter mode.
void Keystream::apply(ByteView in, std::byte* out) {
  std::array<std::byte, kAesBlockBytes> block{};
  for (std::size_t i = 0; i < in.size(); ++i) {
    const std::uint64_t position = context_->position++;
    if (i == 0 || position % kAesBlockBytes == 0) {
      const std::array<std::uint64_t, 2> counter = {0, __builtin_bswap64(position / kAesBlockBytes)};
      ULONG done = 0;
      require_success(BCryptEncrypt(context_->key, bytes_at(counter.data()), kAesBlockBytes, nullptr, nullptr, 0,
                                    bytes_at(block.data()), kAesBlockBytes, &done, 0));
    }
    out[i] = in[i] ^ block[position % kAesBlockBytes];
  }
}

}  // namespace gabion
