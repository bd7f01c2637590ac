#include "server/admin/health/certificate_health.h"

#include <fmt/format.h>

#include "common/text.h"

namespace gabion::serve {

Problem certificate_problem(NodeId node, const metadata::cluster::CertificateFault& fault) {
  using Fault = metadata::cluster::CertificateFault;
  const std::string name = to_string(node);
  if (fault.kind() == Fault::ACME_FAILS) {
    return {Health::warn, "CERTIFICATE_NOT_RENEWED", fmt::format("{} cannot obtain its TLS certificate: {}", name, fault.error()),
            "remove the cause: the node must reach the CA, and the CA port 80 under each name. Then restart the node, or wait "
            "for its next attempt",
            name + " acme"};
  }
  if (fault.kind() == Fault::LOAD_FAILS) {
    return {Health::warn, "CERTIFICATE_NOT_RENEWED",
            fmt::format("{} keeps its old TLS certificate, and would not start again: {}", name, fault.error()),
            "put a certificate and its key into the files, and make them readable for the server's user", name + " files"};
  }
  const std::string subject = name + " " + fault.file(), date = http_date(fault.not_after_us());
  const char* const action = "replace the certificate and its key, which needs no restart; with ACME, see why the renewal fails";
  if (fault.kind() == Fault::EXPIRED) {
    return {Health::error, "CERTIFICATE_EXPIRED",
            fmt::format("the TLS certificate of {} expired on {}, so clients reject it: {}", name, date, fault.file()), action,
            subject};
  }
  return {Health::warn, "CERTIFICATE_EXPIRES",
          fmt::format("the TLS certificate of {} expires on {}: {}", name, date, fault.file()), action, subject};
}

}  // namespace gabion::serve
