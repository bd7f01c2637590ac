#include "common/pki/account_key.h"

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/evp.h>

#include "common/check.h"
#include "common/pki/openssl.h"

namespace gabion::pki {
namespace {

constexpr int kNumberBytes = 32;

std::string to_bytes(const BIGNUM* number) {
  std::string out(kNumberBytes, '\0');
  GABION_CHECK(BN_bn2binpad(number, reinterpret_cast<unsigned char*>(out.data()), kNumberBytes) == kNumberBytes,
               "a number of P-256 is longer than its field");
  return out;
}

std::string coordinate(const EVP_PKEY* key, const char* name) {
  BIGNUM* raw = nullptr;
  GABION_CHECK(EVP_PKEY_get_bn_param(key, name, &raw) == 1, "a key without a point");
  const Owned<BIGNUM> number(raw);
  return to_bytes(number.get());
}

}  // namespace

struct AccountKey::Material {
  Owned<EVP_PKEY> key;
};

AccountKey::AccountKey(std::unique_ptr<Material> material, std::string x, std::string y)
    : material_(std::move(material)), x_(std::move(x)), y_(std::move(y)) {}
AccountKey::~AccountKey() = default;
AccountKey::AccountKey(AccountKey&&) noexcept = default;
AccountKey& AccountKey::operator=(AccountKey&&) noexcept = default;

Result<AccountKey> AccountKey::load(const std::string& pem) {
  auto material = std::make_unique<Material>();
  TRY(material->key, key_from_pem(pem));
  const EVP_PKEY* key = material->key.get();
  if (!is_p256(material->key.get())) return Error(Errc::invalid, "the account key must be a P-256 key");
  std::string x = coordinate(key, OSSL_PKEY_PARAM_EC_PUB_X), y = coordinate(key, OSSL_PKEY_PARAM_EC_PUB_Y);
  return AccountKey(std::move(material), std::move(x), std::move(y));
}

std::string AccountKey::sign(std::string_view text) const {
  const std::unique_ptr<EVP_MD_CTX, void (*)(EVP_MD_CTX*)> context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  const auto* data = reinterpret_cast<const unsigned char*>(text.data());
  std::string der(128, '\0');
  std::size_t length = der.size();
  GABION_CHECK(context != nullptr &&
                   EVP_DigestSignInit(context.get(), nullptr, sha256_algorithm(), nullptr, material_->key.get()) == 1 &&
                   EVP_DigestSign(context.get(), reinterpret_cast<unsigned char*>(der.data()), &length, data, text.size()) == 1,
               "a text cannot be signed");
  const auto* at = reinterpret_cast<const unsigned char*>(der.data());
  const std::unique_ptr<ECDSA_SIG, void (*)(ECDSA_SIG*)> signature(d2i_ECDSA_SIG(nullptr, &at, static_cast<long>(length)),
                                                                  ECDSA_SIG_free);
  GABION_CHECK(signature != nullptr, "a signature cannot be read");
  return to_bytes(ECDSA_SIG_get0_r(signature.get())) + to_bytes(ECDSA_SIG_get0_s(signature.get()));
}

}  // namespace gabion::pki
