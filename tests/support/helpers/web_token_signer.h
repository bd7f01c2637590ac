// What an OpenID Connect provider does: signs tokens and publishes its keys. Users link gateway_iam_api.
#pragma once

#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/ecdsa.h>
#include <openssl/evp.h>

#include <memory>
#include <string>
#include <vector>

#include "common/check.h"
#include "common/encoding.h"

namespace gabion::test {

inline std::string base64url(std::string_view bytes) {
  std::string out = base64_encode(as_bytes(bytes));
  for (char& c : out) c = c == '+' ? '-' : c == '/' ? '_' : c;
  return out.substr(0, out.find('='));
}

class WebTokenSigner {
 public:
  enum class Kind { rsa, p256 };

  // Keys of less than 2048 bits are for tests of their refusal. With a longer digest the curve is P-384 or P-521.
  explicit WebTokenSigner(Kind kind, std::string id = "first", unsigned rsa_bits = 2048, unsigned digest_bits = 256)
      : kind_(kind),
        id_(std::move(id)),
        digest_bits_(std::to_string(digest_bits)),
        curve_(digest_bits == 512 ? "P-521" : "P-" + digest_bits_),
        width_(digest_bits == 512 ? 66 : static_cast<int>(digest_bits / 8)),
        key_(kind == Kind::rsa ? EVP_PKEY_Q_keygen(nullptr, nullptr, "RSA", std::size_t{rsa_bits})
                               : EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", curve_.c_str()),
             EVP_PKEY_free) {
    GABION_CHECK(key_ != nullptr, "a key is made");
  }

  // As it stands in a key set.
  std::string json_key() const {
    if (kind_ == Kind::rsa) {
      return R"({"kty":"RSA","use":"sig","alg":"RS256","kid":")" + id_ + R"(","n":")" + base64url(number(OSSL_PKEY_PARAM_RSA_N)) +
             R"(","e":")" + base64url(number(OSSL_PKEY_PARAM_RSA_E)) + "\"}";
    }
    return R"({"kty":"EC","crv":")" + curve_ + R"(","kid":")" + id_ + R"(","x":")" +
           base64url(number(OSSL_PKEY_PARAM_EC_PUB_X, width_)) + R"(","y":")" +
           base64url(number(OSSL_PKEY_PARAM_EC_PUB_Y, width_)) + "\"}";
  }
  std::string key_set() const { return R"({"keys":[)" + json_key() + "]}"; }

  std::string token(const std::string& claims) const {
    const std::string algorithm = (kind_ == Kind::rsa ? "RS" : "ES") + digest_bits_;
    return sign(R"({"alg":")" + algorithm + R"(","kid":")" + id_ + "\"}", claims);
  }
  std::string sign(const std::string& header, const std::string& claims) const {
    const std::string text = base64url(header) + "." + base64url(claims);
    return text + "." + base64url(signature(text));
  }

 private:
  std::string number(const char* name, std::size_t width = 0) const {
    BIGNUM* value = nullptr;
    GABION_CHECK(EVP_PKEY_get_bn_param(key_.get(), name, &value) == 1, "a key has its numbers");
    std::string out(std::max<std::size_t>(width, static_cast<std::size_t>(BN_num_bytes(value))), '\0');
    BN_bn2binpad(value, reinterpret_cast<unsigned char*>(out.data()), static_cast<int>(out.size()));
    BN_free(value);
    return out;
  }

  std::string signature(const std::string& text) const {
    const std::unique_ptr<EVP_MD_CTX, void (*)(EVP_MD_CTX*)> context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
    std::string out(1024, '\0');
    std::size_t size = out.size();
    const std::string digest = "SHA" + digest_bits_;
    GABION_CHECK(EVP_DigestSignInit_ex(context.get(), nullptr, digest.c_str(), nullptr, nullptr, key_.get(), nullptr) == 1 &&
                     EVP_DigestSign(context.get(), reinterpret_cast<unsigned char*>(out.data()), &size,
                                    reinterpret_cast<const unsigned char*>(text.data()), text.size()) == 1,
                 "a text is signed");
    out.resize(size);
    if (kind_ == Kind::rsa) return out;
    const auto* der = reinterpret_cast<const unsigned char*>(out.data());
    ECDSA_SIG* pair = d2i_ECDSA_SIG(nullptr, &der, static_cast<long>(size));
    std::string raw(2 * width_, '\0');
    auto* bytes = reinterpret_cast<unsigned char*>(raw.data());
    BN_bn2binpad(ECDSA_SIG_get0_r(pair), bytes, width_);
    BN_bn2binpad(ECDSA_SIG_get0_s(pair), bytes + width_, width_);
    ECDSA_SIG_free(pair);
    return raw;
  }

  const Kind kind_;
  const std::string id_, digest_bits_, curve_;
  const int width_;  // of a number on the curve, in bytes
  const std::unique_ptr<EVP_PKEY, void (*)(EVP_PKEY*)> key_;
};

}  // namespace gabion::test
