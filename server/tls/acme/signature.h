// Requests as an ACME server wants them signed: JSON Web Signatures in their flattened form (RFC 7515, RFC 8555 section 6). Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "common/bytes.h"
#include "common/pki/account_key.h"

namespace gabion::serve::acme {

std::string base64url_encode(ByteView bytes);  // RFC 4648 section 5, without padding

// Where a request goes, with a number that the server gave for it alone, and the account's URL. Without the last the key itself
// goes with the request, as the first one needs it.
struct Address {
  std::string url, nonce, account;
};
// `payload` is JSON, or empty for a request that only reads.
std::string sign_request(const pki::AccountKey& key, const Address& address, std::string_view payload);

// The binding of a new account to one that the authority knows by other means (RFC 8555, section 7.3.4). `mac_key` is raw.
std::string bind_account(const pki::AccountKey& key, const std::string& url, const std::string& key_id, std::string_view mac_key);
// With or without padding.
std::optional<std::string> base64url_decode(std::string text);

// What proves to the server that whoever answers for a host has the account's key (RFC 8555, section 8.1).
std::string key_authorization(const pki::AccountKey& key, std::string_view token);

}  // namespace gabion::serve::acme
