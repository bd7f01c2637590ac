// Examines the TLS certificate of a server, so that a user can decide whether to trust it. Calls block, and send no key.
#pragma once

#include <string>

#include "client/sync/remote/server.h"
#include "common/clock.h"

namespace gabion::sync::remote {

struct Certificate {
  std::string subject;      // free of control characters
  std::string fingerprint;  // SHA-256, as OpenSSL prints it: "3F:A0:..."
  std::string pem;          // of exactly the bytes that the fingerprint covers
};

// Also true for a server without TLS.
Result<bool> is_trusted(const Server& server, const Clock& clock);
// The last of the chain that the server sends: its CA's if it sends that, or else its own. Nothing about it is verified.
Result<Certificate> fetch_top_certificate(const Server& server, const Clock& clock);

}  // namespace gabion::sync::remote
