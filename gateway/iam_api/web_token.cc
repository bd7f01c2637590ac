#include "gateway/iam_api/web_token.h"

#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/ecdsa.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>

#include <algorithm>
#include <boost/json.hpp>

#include "common/encoding.h"
#include "common/text.h"

namespace gabion::gateway::iam::api {
namespace {

namespace json = boost::json;

constexpr std::size_t kWebKeysMax = 100;
constexpr int kRsaBitsMin = 2048;
constexpr int kRsaBitsMax = 8192;  // beyond, checking costs more than it is worth
constexpr double kSecondsMax = 1e11;

struct Scheme {
  std::string_view name;
  const char* digest;
  std::string_view curve;  // empty: RSA
  std::size_t number_bytes = 0;
};
// In the order of WebToken::Algorithm.
constexpr Scheme kSchemes[] = {{"RS256", "SHA256", ""},          {"RS384", "SHA384", ""},
                               {"RS512", "SHA512", ""},          {"ES256", "SHA256", "P-256", 32},
                               {"ES384", "SHA384", "P-384", 48}, {"ES512", "SHA512", "P-521", 66}};

const Scheme& scheme_of(const WebToken& token) { return kSchemes[static_cast<std::size_t>(token.algorithm)]; }

struct Free {
  void operator()(BIGNUM* number) const { BN_free(number); }
  void operator()(OSSL_PARAM_BLD* builder) const { OSSL_PARAM_BLD_free(builder); }
  void operator()(OSSL_PARAM* parameters) const { OSSL_PARAM_free(parameters); }
  void operator()(EVP_PKEY_CTX* context) const { EVP_PKEY_CTX_free(context); }
  void operator()(EVP_MD_CTX* context) const { EVP_MD_CTX_free(context); }
  void operator()(ECDSA_SIG* signature) const { ECDSA_SIG_free(signature); }
};
template <class T>
using Owned = std::unique_ptr<T, Free>;

std::optional<std::string> base64url_decode(std::string_view text) {
  if (text.find_first_of("+/=") != std::string_view::npos) return std::nullopt;
  std::string plain(text);
  std::replace(plain.begin(), plain.end(), '-', '+');
  std::replace(plain.begin(), plain.end(), '_', '/');
  plain.append((4 - plain.size() % 4) % 4, '=');
  return base64_decode(plain);
}

std::optional<json::object> parse_object(std::string_view text) {
  boost::system::error_code error;
  json::value value = json::parse(json::string_view(text.data(), text.size()), error);
  if (error || !value.is_object()) return std::nullopt;
  return std::move(value.get_object());
}

std::string text_of(const json::object& object, std::string_view name) {
  const json::value* value = object.if_contains(name);
  return value != nullptr && value->is_string() ? std::string(value->get_string()) : std::string();
}

// Seconds since 1970, which may have a fraction.
std::optional<WallMicros> time_of(const json::object& object, std::string_view name) {
  const json::value* value = object.if_contains(name);
  if (value == nullptr || !value->is_number()) return std::nullopt;
  const double seconds = value->to_number<double>();
  if (!(seconds >= 0 && seconds < kSecondsMax)) return std::nullopt;
  return static_cast<WallMicros>(seconds * 1e6);
}

// A text, or a list of them.
std::vector<std::string> texts_of(const json::object& claims, std::string_view name) {
  const json::value* value = claims.if_contains(name);
  if (value == nullptr) return {};
  if (value->is_string()) return {std::string(value->get_string())};
  std::vector<std::string> out;
  if (!value->is_array()) return out;
  for (const json::value& one : value->get_array()) {
    if (one.is_string()) out.emplace_back(one.get_string());
  }
  return out;
}

Error malformed() { return Error(Errc::invalid, "the token is not a signed JSON Web Token"); }

Result<void> read_header(const json::object& header, WebToken& token) {
  const Scheme* const scheme = std::ranges::find(kSchemes, text_of(header, "alg"), &Scheme::name);
  if (scheme == std::end(kSchemes)) {
    return Error(Errc::invalid, "the token must be signed with RS256, RS384, RS512, ES256, ES384 or ES512");
  }
  // An extension that must be understood.
  if (header.contains("crit")) return Error(Errc::invalid, "the token needs an extension that is not supported");
  token.algorithm = static_cast<WebToken::Algorithm>(scheme - kSchemes);
  token.key_id = text_of(header, "kid");
  return {};
}

Result<void> read_claims(const json::object& claims, WebToken& token) {
  token.issuer = text_of(claims, "iss");
  token.subject = text_of(claims, "sub");
  token.audiences = texts_of(claims, "aud");
  token.methods = texts_of(claims, "amr");
  token.email = text_of(claims, "email");
  if (const json::value* verified = claims.if_contains("email_verified")) {
    token.email_verified = *verified == true || *verified == "true" ? "true" : "false";
  }
  token.authorized_party = text_of(claims, "azp");
  const auto expires = time_of(claims, "exp");
  if (token.issuer.empty() || token.subject.empty() || token.audiences.empty() || !expires) {
    return Error(Errc::invalid, "the token must contain iss, sub, aud and exp");
  }
  token.expires_us = *expires;
  token.not_before_us = time_of(claims, "nbf");
  return {};
}

using PublicKey = std::shared_ptr<EVP_PKEY>;

PublicKey make_key(const char* kind, OSSL_PARAM_BLD* builder) {
  const Owned<OSSL_PARAM> parameters(OSSL_PARAM_BLD_to_param(builder));
  const Owned<EVP_PKEY_CTX> context(EVP_PKEY_CTX_new_from_name(nullptr, kind, nullptr));
  EVP_PKEY* key = nullptr;
  const bool made = parameters && context && EVP_PKEY_fromdata_init(context.get()) == 1 &&
                    EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_PUBLIC_KEY, parameters.get()) == 1;
  ERR_clear_error();
  if (!made) return nullptr;
  return PublicKey(key, EVP_PKEY_free);
}

Owned<BIGNUM> number_of(const std::string& bytes) {
  return Owned<BIGNUM>(BN_bin2bn(reinterpret_cast<const unsigned char*>(bytes.data()), static_cast<int>(bytes.size()), nullptr));
}

PublicKey rsa_key(const json::object& key) {
  const auto modulus = base64url_decode(text_of(key, "n"));
  const auto exponent = base64url_decode(text_of(key, "e"));
  if (!modulus || !exponent || modulus->size() > kRsaBitsMax / 8 || exponent->size() > sizeof(std::uint64_t)) return nullptr;
  const Owned<BIGNUM> n = number_of(*modulus);
  const Owned<BIGNUM> e = number_of(*exponent);
  const Owned<OSSL_PARAM_BLD> builder(OSSL_PARAM_BLD_new());
  if (!n || !e || !builder || BN_num_bits(n.get()) < kRsaBitsMin || BN_is_odd(e.get()) == 0 || BN_is_one(e.get())) return nullptr;
  OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_N, n.get());
  OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_E, e.get());
  return make_key("RSA", builder.get());
}

PublicKey ec_key(const json::object& key, const Scheme& scheme) {
  const auto x = base64url_decode(text_of(key, "x"));
  const auto y = base64url_decode(text_of(key, "y"));
  if (!x || !y || x->size() != scheme.number_bytes || y->size() != scheme.number_bytes) return nullptr;
  const std::string point = '\x04' + *x + *y;  // uncompressed; OpenSSL refuses one that is not on the curve
  const Owned<OSSL_PARAM_BLD> builder(OSSL_PARAM_BLD_new());
  if (!builder) return nullptr;
  OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME, scheme.curve.data(), scheme.curve.size());
  OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(), point.size());
  return make_key("EC", builder.get());
}

// A token has the two numbers of an ECDSA signature side by side, OpenSSL wants them in DER. Empty when they are not that.
std::string der_signature(const std::string& raw, std::size_t number_bytes) {
  if (raw.size() != 2 * number_bytes) return {};
  const Owned<ECDSA_SIG> signature(ECDSA_SIG_new());
  Owned<BIGNUM> r = number_of(raw.substr(0, number_bytes));
  Owned<BIGNUM> s = number_of(raw.substr(number_bytes));
  if (!signature || !r || !s || ECDSA_SIG_set0(signature.get(), r.get(), s.get()) != 1) return {};
  r.release();  // the signature owns them now
  s.release();
  unsigned char* der = nullptr;
  const int size = i2d_ECDSA_SIG(signature.get(), &der);
  if (size <= 0) return {};
  std::string out(reinterpret_cast<const char*>(der), static_cast<std::size_t>(size));
  OPENSSL_free(der);
  return out;
}

bool has_signed(EVP_PKEY* key, const WebToken& token) {
  const Scheme& scheme = scheme_of(token);
  const std::string signature = scheme.curve.empty() ? token.signature : der_signature(token.signature, scheme.number_bytes);
  const Owned<EVP_MD_CTX> context(EVP_MD_CTX_new());
  const bool good =
      context && EVP_DigestVerifyInit_ex(context.get(), nullptr, scheme.digest, nullptr, nullptr, key, nullptr) == 1 &&
      EVP_DigestVerify(context.get(), reinterpret_cast<const unsigned char*>(signature.data()), signature.size(),
                       reinterpret_cast<const unsigned char*>(token.signed_text.data()), token.signed_text.size()) == 1;
  ERR_clear_error();
  return good;
}

}  // namespace

Result<WebToken> WebToken::parse(std::string_view text) {
  if (text.size() > kWebTokenBytesMax) return Error(Errc::too_large, "the token is too long");
  const auto parts = split(text, '.');
  if (parts.size() != 3) return malformed();
  const auto header = base64url_decode(parts[0]);
  const auto claims = base64url_decode(parts[1]);
  auto signature = base64url_decode(parts[2]);
  if (!header || !claims || !signature) return malformed();
  const auto header_object = parse_object(*header);
  const auto claims_object = parse_object(*claims);
  if (!header_object || !claims_object) return malformed();
  WebToken token;
  token.signed_text = text.substr(0, parts[0].size() + 1 + parts[1].size());
  token.signature = std::move(*signature);
  token.claims = *claims;
  TRY_OK(read_header(*header_object, token));
  TRY_OK(read_claims(*claims_object, token));
  return token;
}

Result<WebKeys> WebKeys::parse(std::string_view text) {
  const auto set = parse_object(text);
  const json::value* keys = set ? set->if_contains("keys") : nullptr;
  if (keys == nullptr || !keys->is_array()) return Error(Errc::invalid, "malformed key set");
  WebKeys out;
  for (const json::value& value : keys->get_array()) {
    if (!value.is_object()) continue;
    const json::object& object = value.get_object();
    const std::string use = text_of(object, "use");
    if (!use.empty() && use != "sig") continue;
    const std::string kind = text_of(object, "kty");
    const Scheme* const scheme = std::ranges::find(kSchemes, kind == "RSA" ? "" : text_of(object, "crv"), &Scheme::curve);
    const bool is_curve = kind == "EC" && scheme != std::end(kSchemes) && !scheme->curve.empty();
    PublicKey key = kind == "RSA" ? rsa_key(object) : is_curve ? ec_key(object, *scheme) : nullptr;
    if (!key) continue;
    if (out.keys_.size() == kWebKeysMax) return Error(Errc::too_large, "the set has too many keys");
    out.keys_.push_back({text_of(object, "kid"), scheme->curve, std::move(key)});
  }
  return out;
}

bool WebKeys::has(std::string_view key_id) const {
  return std::any_of(keys_.begin(), keys_.end(), [&](const Key& key) { return key.id == key_id; });
}

Result<void> WebKeys::verify(const WebToken& token) const {
  for (const Key& key : keys_) {
    // Without a name any key of the kind may be the one.
    if (key.curve != scheme_of(token).curve || (!token.key_id.empty() && key.id != token.key_id)) continue;
    if (has_signed(key.key.get(), token)) return {};
  }
  return Error(Errc::denied, "no key of the provider has signed the token");
}

}  // namespace gabion::gateway::iam::api
