// What a server needs to get a certificate for its host names from a public authority, and what that certificate says. Texts are
// PEM unless they say otherwise; a chain has the server's own certificate first. Pure functions; thread-safe.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/clock.h"
#include "common/result.h"
#include "common/rng.h"

namespace gabion::pki {

struct Validity {
  WallMicros not_before = 0, not_after = 0;
};
// Of the first certificate of the chain, whoever signed it.
Result<Validity> read_validity(std::string_view chain);

// What names a certificate to its authority: the Authority Key Identifier, and the content octets of the serial number in DER.
struct Issuance {
  std::string authority_key, serial;
};
// Of the first certificate of the chain. invalid also when it has no such identifier.
Result<Issuance> read_issuance(std::string_view chain);

// Whether the first certificate of the chain is for each of these hosts, and signed by another key than its own.
bool is_issued_for(std::string_view chain, const std::vector<std::string>& hosts);

// Whether the first certificate of the chain is for this key.
bool belongs_to(std::string_view chain, const std::string& key);

// The SHA-256 of the first certificate's SubjectPublicKeyInfo, in base64 (RFC 7469).
Result<std::string> public_key_pin(std::string_view chain);

// A request for a certificate for these hosts, signed by `key`: DER.
Result<std::string> make_server_request(const std::string& key, const std::vector<std::string>& hosts);

// A certificate that nobody vouches for, good for ten years: lets a server speak TLS until it has a better one.
Result<std::string> make_placeholder(const std::string& key, const std::vector<std::string>& hosts, Clock& clock, Rng& rng);

}  // namespace gabion::pki
