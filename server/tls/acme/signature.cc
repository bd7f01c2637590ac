#include "server/tls/acme/signature.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "common/crypto/digest.h"
#include "common/encoding.h"

namespace gabion::serve::acme {
namespace {

// Its members in the order, and without the blanks, that the thumbprint of RFC 7638 demands.
std::string public_key(const pki::AccountKey& key) {
  return fmt::format(R"({{"crv":"P-256","kty":"EC","x":"{}","y":"{}"}})", base64url_encode(as_bytes(key.x())),
                     base64url_encode(as_bytes(key.y())));
}

template <class Sign>
std::string flattened(const boost::json::object& head, std::string_view payload, Sign sign) {
  const std::string protected_head = base64url_encode(as_bytes(boost::json::serialize(head)));
  const std::string encoded = base64url_encode(as_bytes(payload));
  boost::json::object request;
  request["protected"] = protected_head;
  request["payload"] = encoded;
  request["signature"] = base64url_encode(as_bytes(sign(protected_head + "." + encoded)));
  return boost::json::serialize(request);
}

}  // namespace

std::optional<std::string> base64url_decode(std::string text) {
  std::ranges::replace(text, '-', '+');
  std::ranges::replace(text, '_', '/');
  text.append((4 - text.size() % 4) % 4, '=');
  return base64_decode(text);
}

std::string base64url_encode(ByteView bytes) {
  std::string out = base64_encode(bytes);
  while (out.ends_with('=')) out.pop_back();
  std::replace(out.begin(), out.end(), '+', '-');
  std::replace(out.begin(), out.end(), '/', '_');
  return out;
}

std::string sign_request(const pki::AccountKey& key, const Address& address, std::string_view payload) {
  boost::json::object head;
  head["alg"] = "ES256";
  head["nonce"] = address.nonce;
  head["url"] = address.url;
  if (address.account.empty()) head["jwk"] = boost::json::parse(public_key(key));
  else head["kid"] = address.account;
  return flattened(head, payload, [&](const std::string& text) { return key.sign(text); });
}

std::string bind_account(const pki::AccountKey& key, const std::string& url, const std::string& key_id,
                         std::string_view mac_key) {
  boost::json::object head;
  head["alg"] = "HS256";
  head["kid"] = key_id;
  head["url"] = url;
  return flattened(head, public_key(key), [&](const std::string& text) { return hmac_sha256(mac_key, text); });
}

std::string key_authorization(const pki::AccountKey& key, std::string_view token) {
  return fmt::format("{}.{}", token, base64url_encode(as_bytes(sha256(as_bytes(public_key(key))))));
}

}  // namespace gabion::serve::acme
