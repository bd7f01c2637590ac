#include "common/pki/server_certificate.h"

#include <openssl/x509v3.h>

#include <algorithm>

#include "common/check.h"
#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/pki/building.h"

namespace gabion::pki {
namespace {

constexpr std::uint64_t kPlaceholderDays = 3650;

// As OpenSSL's configuration files write it: "DNS:a.example,DNS:b.example".
std::string alternative_names(const std::vector<std::string>& hosts) {
  std::string out;
  for (const std::string& host : hosts) out += (out.empty() ? "DNS:" : ",DNS:") + host;
  return out;
}

}  // namespace

Result<Validity> read_validity(std::string_view chain) {
  TRY(const auto certificate, certificate_from_pem(chain));
  Validity out;
  TRY(out.not_before, to_micros(X509_get0_notBefore(certificate.get())));
  TRY(out.not_after, to_micros(X509_get0_notAfter(certificate.get())));
  return out;
}

Result<Issuance> read_issuance(std::string_view chain) {
  TRY(const auto certificate, certificate_from_pem(chain));
  const ASN1_OCTET_STRING* const key = X509_get0_authority_key_id(certificate.get());
  if (key == nullptr) return Error(Errc::invalid, "the certificate has no Authority Key Identifier");
  const auto bytes_of = [](const ASN1_STRING* value) {
    const auto* const data = reinterpret_cast<const char*>(ASN1_STRING_get0_data(value));
    return std::string(data, static_cast<std::size_t>(ASN1_STRING_length(value)));
  };
  Issuance out{bytes_of(key), bytes_of(X509_get0_serialNumber(certificate.get()))};
  if (out.serial.empty() || (out.serial.front() & 0x80) != 0) out.serial.insert(0, 1, '\0');  // else it would be negative
  return out;
}

bool is_issued_for(std::string_view chain, const std::vector<std::string>& hosts) {
  const auto certificate = certificate_from_pem(chain);
  if (!certificate || X509_self_signed(certificate->get(), 0) == 1) return false;
  return std::all_of(hosts.begin(), hosts.end(), [&](const std::string& host) {
    return X509_check_host(certificate->get(), host.data(), host.size(), 0, nullptr) == 1;
  });
}

bool belongs_to(std::string_view chain, const std::string& key) {
  const auto certificate = certificate_from_pem(chain);
  const auto parsed = key_from_pem(key);
  return certificate && parsed && X509_check_private_key(certificate->get(), parsed->get()) == 1;
}

Result<std::string> public_key_pin(std::string_view chain) {
  TRY(const auto certificate, certificate_from_pem(chain));
  const X509_PUBKEY* const key = X509_get_X509_PUBKEY(certificate.get());
  const int size = i2d_X509_PUBKEY(key, nullptr);
  if (size <= 0) return openssl_error("the certificate has no public key");
  std::string der(static_cast<std::size_t>(size), '\0');
  auto* end = reinterpret_cast<unsigned char*>(der.data());
  i2d_X509_PUBKEY(key, &end);
  return base64_encode(as_bytes(sha256(as_bytes(der))));
}

Result<std::string> make_server_request(const std::string& key, const std::vector<std::string>& hosts) {
  TRY(const auto parsed, key_from_pem(key));
  const Owned<X509_REQ> request(X509_REQ_new());
  GABION_CHECK(request != nullptr && X509_REQ_set_version(request.get(), X509_REQ_VERSION_1) == 1 &&
                   X509_REQ_set_pubkey(request.get(), parsed.get()) == 1,
               "out of memory for a certificate request");
  const std::string names = alternative_names(hosts);
  Owned<X509_EXTENSION> extension(X509V3_EXT_conf_nid(nullptr, nullptr, NID_subject_alt_name, names.c_str()));
  if (!extension) return openssl_error("cannot issue a certificate for " + names);
  const std::unique_ptr<STACK_OF(X509_EXTENSION), void (*)(STACK_OF(X509_EXTENSION)*)> extensions(
      sk_X509_EXTENSION_new_null(), [](STACK_OF(X509_EXTENSION)* all) { sk_X509_EXTENSION_pop_free(all, X509_EXTENSION_free); });
  GABION_CHECK(extensions != nullptr && sk_X509_EXTENSION_push(extensions.get(), extension.get()) == 1,
               "out of memory for a certificate request");
  (void)extension.release();
  if (X509_REQ_add_extensions(request.get(), extensions.get()) != 1 ||
      X509_REQ_sign(request.get(), parsed.get(), sha256_algorithm()) == 0) {
    return openssl_error("the key cannot sign a certificate request");
  }
  unsigned char* der = nullptr;
  const int length = i2d_X509_REQ(request.get(), &der);
  GABION_CHECK(length > 0, "out of memory for a certificate request");
  std::string out(reinterpret_cast<const char*>(der), static_cast<std::size_t>(length));
  OPENSSL_free(der);
  return out;
}

Result<std::string> make_placeholder(const std::string& key, const std::vector<std::string>& hosts, Clock& clock, Rng& rng) {
  TRY(const auto parsed, key_from_pem(key));
  const Owned<X509> certificate = begin_certificate("Gabion", "placeholder", rng);
  X509* const raw = certificate.get();
  set_validity(raw, clock.wall(), kPlaceholderDays);
  GABION_CHECK(X509_set_issuer_name(raw, X509_get_subject_name(raw)) == 1 && X509_set_pubkey(raw, parsed.get()) == 1,
               "out of memory for a certificate");
  add_extension(raw, raw, NID_subject_alt_name, alternative_names(hosts).c_str());
  sign(raw, parsed.get());
  return to_pem(raw);
}

}  // namespace gabion::pki
