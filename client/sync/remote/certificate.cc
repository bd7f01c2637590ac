#include "client/sync/remote/certificate.h"

#include <fmt/format.h>

#include <algorithm>

#include "client/sync/feed.h"
#include "client/sync/remote/caller.h"
#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/text.h"

namespace gabion::sync::remote {
namespace {

// Empty if the text is malformed.
std::string der_of(std::string_view pem) {
  std::string digits;
  for (const std::string_view line : split(pem, '\n')) {
    if (!line.starts_with("-----")) digits += line.substr(0, line.find('\r'));
  }
  return base64_decode(digits).value_or("");
}

std::string pem_of(std::string_view der) {
  constexpr std::size_t kLineLength = 64;
  const std::string digits = base64_encode(as_bytes(der));
  std::string pem = "-----BEGIN CERTIFICATE-----\n";
  for (std::size_t at = 0; at < digits.size(); at += kLineLength) pem += digits.substr(at, kLineLength) + '\n';
  return pem + "-----END CERTIFICATE-----\n";
}

}  // namespace

Result<bool> is_trusted(const Server& server, const Clock& clock) {
  if (!server.origin.starts_with("https://")) return true;
  Traffic traffic(clock);
  const auto response = Connection(server, traffic, clock).perform(Request("GET", api_path({}, "disks"), Access::none), "");
  if (response || response.error().reason == kUntrustedCertificate) return response.has_value();
  return Error(response.error().code, response.error().message);
}

Result<Certificate> fetch_top_certificate(const Server& server, const Clock& clock) {
  Traffic traffic(clock);
  const auto chain = Connection(server, traffic, clock).fetch_unverified_chain();
  if (!chain) return Error(chain.error().code, chain.error().message);
  // The order of the chain differs among TLS libraries.
  const auto top = std::ranges::find_if(*chain, [&](const PeerCertificate& each) {
    return each.issuer == each.subject || std::ranges::count(*chain, each.issuer, &PeerCertificate::subject) == 0;
  });
  const std::string der = top != chain->end() ? der_of(top->pem) : "";
  if (der.empty()) return Error(Errc::unavailable, fmt::format("The certificate of {} cannot be read.", server.origin));
  Certificate certificate{printable(top->subject), "", pem_of(der)};
  for (const char byte : sha256(as_bytes(der))) {
    certificate.fingerprint +=
        fmt::format("{}{:02X}", certificate.fingerprint.empty() ? "" : ":", static_cast<std::uint8_t>(byte));
  }
  return certificate;
}

}  // namespace gabion::sync::remote
