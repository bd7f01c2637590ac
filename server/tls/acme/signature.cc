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

}  // namespace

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
  const std::string protected_head = base64url_encode(as_bytes(boost::json::serialize(head)));
  const std::string encoded = base64url_encode(as_bytes(payload));
  boost::json::object request;
  request["protected"] = protected_head;
  request["payload"] = encoded;
  request["signature"] = base64url_encode(as_bytes(key.sign(protected_head + "." + encoded)));
  return boost::json::serialize(request);
}

std::string key_authorization(const pki::AccountKey& key, std::string_view token) {
  return fmt::format("{}.{}", token, base64url_encode(as_bytes(sha256(as_bytes(public_key(key))))));
}

}  // namespace gabion::serve::acme
