// Hands a message to a mail server, with libcurl. Thread-safe.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "common/clock.h"
#include "common/result.h"

namespace gabion::curl {

struct MailServer {
  std::string url;             // smtps://HOST[:PORT] for implicit TLS, or smtp://HOST[:PORT] for STARTTLS
  bool no_tls = false;         // smtp:// without STARTTLS
  std::string user, password;  // empty: no authentication
  std::string ca_text;         // PEM. Trusted besides the system's authorities
};

struct Envelope {
  std::string from;
  std::vector<std::string> to;
  std::string message;  // with CRLF
};

// Blocks, for as long as RFC 5321 asks a client to wait, or for `limit` if that is not zero. `stopping` is polled about once a
// second. Errors: denied if the server has refused a recipient or the message for good, and exhausted if it has failed on one of
// them for now. In both cases it may take others. unavailable if it has failed before that.
Result<void> send_mail(const MailServer& server, const Envelope& envelope, Duration limit, const std::function<bool()>& stopping);

}  // namespace gabion::curl
