#include "common/crypto/keystream.h"

#include <openssl/evp.h>

#include <algorithm>
#include <array>

#include "common/check.h"

namespace gabion {
namespace {

constexpr std::size_t kBlockBytes = 16;
constexpr std::size_t kAtOnce = 1 << 30;  // OpenSSL counts in int

}  // namespace

void Keystream::Free::operator()(evp_cipher_ctx_st* context) const { EVP_CIPHER_CTX_free(context); }

Keystream::Keystream(const SecretKey& key, std::uint64_t position) : context_(EVP_CIPHER_CTX_new()) {
  // The counter is the number of the block, big-endian.
  std::array<unsigned char, kBlockBytes> counter{};
  std::uint64_t block = position / kBlockBytes;
  for (std::size_t i = kBlockBytes; block != 0; block >>= 8) counter[--i] = static_cast<unsigned char>(block);
  const auto* raw = reinterpret_cast<const unsigned char*>(key.view().data());
  const int ok = EVP_EncryptInit_ex2(context_.get(), EVP_aes_256_ctr(), raw, counter.data(), nullptr);
  GABION_CHECK(ok == 1, "AES-256-CTR must initialise");
  std::array<std::byte, kBlockBytes> before{};
  apply(ByteView(before).first(position % kBlockBytes), before.data());
}

void Keystream::apply(ByteView in, std::byte* out) {
  while (!in.empty()) {
    const std::size_t length = std::min(in.size(), kAtOnce);
    int done = 0;
    const int ok = EVP_EncryptUpdate(context_.get(), reinterpret_cast<unsigned char*>(out), &done,
                                     reinterpret_cast<const unsigned char*>(in.data()), static_cast<int>(length));
    GABION_CHECK(ok == 1 && done == static_cast<int>(length), "encryption must not fail");
    in = in.subspan(length);
    out += length;
  }
}

}  // namespace gabion
