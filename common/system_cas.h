// Where the running system keeps its certificate authorities. Our libraries only know Debian's place.
#pragma once

#include <unistd.h>

#include <cstdlib>

namespace gabion {

// A PEM file: that of SSL_CERT_FILE, or the system's, or Debian's if it has none.
inline const char* system_ca_file() {
  if (const char* named = std::getenv("SSL_CERT_FILE"); named != nullptr && *named != '\0') return named;
  constexpr const char* kFiles[] = {"/etc/ssl/certs/ca-certificates.crt",                 // Debian, Arch, Alpine
                                    "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",  // Fedora
                                    "/etc/pki/tls/certs/ca-bundle.crt",                   // its older relatives
                                    "/etc/ssl/ca-bundle.pem",                             // SUSE
                                    "/etc/ssl/cert.pem"};                                 // a minimal Alpine
  for (const char* file : kFiles) {
    if (::access(file, R_OK) == 0) return file;
  }
  return kFiles[0];
}

}  // namespace gabion
