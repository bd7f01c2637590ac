#include "common/pki/authority.h"

#include "common/check.h"
#include "common/pki/building.h"

namespace gabion::pki {
namespace {

constexpr std::uint64_t kAuthorityDays = 3650;
constexpr std::uint64_t kNodeDays = 365;
constexpr const char* kAuthorityName = "Gabion authority";

Result<ClusterId> cluster_of(X509* authority) {
  const X509_NAME* name = X509_get_subject_name(authority);
  char text[64] = "";
  const int length = X509_NAME_get_text_by_NID(const_cast<X509_NAME*>(name), NID_organizationName, text, sizeof text);
  const auto cluster = ClusterId::from_hex(std::string_view(text, length < 0 ? 0 : static_cast<std::size_t>(length)));
  if (!cluster) return Error(Errc::invalid, "the certificate is not a cluster CA certificate");
  return *cluster;
}

}  // namespace

struct Authority::Material {
  Owned<X509> certificate;
  Owned<EVP_PKEY> key;
};

Authority::Authority(std::unique_ptr<Material> material, ClusterId cluster)
    : material_(std::move(material)),
      cluster_(cluster),
      certificate_(to_pem(material_->certificate.get())),
      key_(to_pem(material_->key.get())) {}
Authority::~Authority() = default;
Authority::Authority(Authority&&) noexcept = default;
Authority& Authority::operator=(Authority&&) noexcept = default;

Authority Authority::create(ClusterId cluster, Clock& clock, Rng& rng) {
  auto material = std::make_unique<Material>();
  material->key = generate_key();
  material->certificate = begin_certificate(cluster.to_hex(), kAuthorityName, rng);
  X509* certificate = material->certificate.get();
  set_validity(certificate, clock.wall(), kAuthorityDays);
  GABION_CHECK(X509_set_issuer_name(certificate, X509_get_subject_name(certificate)) == 1 &&
                   X509_set_pubkey(certificate, material->key.get()) == 1,
               "out of memory for a certificate");
  add_extension(certificate, certificate, NID_basic_constraints, "critical,CA:TRUE,pathlen:0");
  add_extension(certificate, certificate, NID_key_usage, "critical,keyCertSign,cRLSign");
  add_extension(certificate, certificate, NID_subject_key_identifier, "hash");
  sign(certificate, material->key.get());
  return Authority(std::move(material), cluster);
}

Result<Authority> Authority::load(const std::string& certificate, const std::string& key) {
  auto material = std::make_unique<Material>();
  TRY(material->certificate, certificate_from_pem(certificate));
  TRY(material->key, key_from_pem(key));
  if (X509_check_private_key(material->certificate.get(), material->key.get()) != 1) {
    return openssl_error("the CA key does not belong to its certificate");
  }
  TRY(const ClusterId cluster, cluster_of(material->certificate.get()));
  return Authority(std::move(material), cluster);
}

Result<std::string> Authority::issue(const std::string& request, NodeId node, Clock& clock, Rng& rng) const {
  TRY(const auto parsed, request_from_pem(request));
  EVP_PKEY* key = X509_REQ_get0_pubkey(parsed.get());
  if (key == nullptr || !is_p256(key)) return Error(Errc::invalid, "the key of a certificate request must be a P-256 key");
  if (X509_REQ_verify(parsed.get(), key) != 1) return openssl_error("a certificate request must be signed by its key");

  const std::string name = to_string(node);
  X509* issuer = material_->certificate.get();
  const Owned<X509> certificate = begin_certificate(cluster_.to_hex(), name, rng);
  set_validity(certificate.get(), clock.wall(), kNodeDays);
  GABION_CHECK(X509_set_issuer_name(certificate.get(), X509_get_subject_name(issuer)) == 1 &&
                   X509_set_pubkey(certificate.get(), key) == 1,
               "out of memory for a certificate");
  add_extension(certificate.get(), issuer, NID_basic_constraints, "critical,CA:FALSE");
  add_extension(certificate.get(), issuer, NID_key_usage, "critical,digitalSignature");
  add_extension(certificate.get(), issuer, NID_ext_key_usage, "serverAuth,clientAuth");
  add_extension(certificate.get(), issuer, NID_subject_alt_name, ("DNS:" + name).c_str());
  add_extension(certificate.get(), issuer, NID_subject_key_identifier, "hash");
  add_extension(certificate.get(), issuer, NID_authority_key_identifier, "keyid");
  sign(certificate.get(), material_->key.get());
  return to_pem(certificate.get()) + certificate_;
}

// --- The node's side ---

std::string make_key() { return to_pem(generate_key().get()); }

Result<std::string> make_request(const std::string& key) {
  TRY(const auto parsed, key_from_pem(key));
  const Owned<X509_REQ> request(X509_REQ_new());
  GABION_CHECK(request != nullptr && X509_REQ_set_version(request.get(), X509_REQ_VERSION_1) == 1 &&
                   X509_REQ_set_pubkey(request.get(), parsed.get()) == 1,
               "out of memory for a certificate request");
  if (X509_REQ_sign(request.get(), parsed.get(), sha256_algorithm()) == 0) {
    return openssl_error("the key cannot sign a certificate request");
  }
  return to_pem(request.get());
}

bool is_due_for_renewal(const Certificate& certificate, WallMicros now) {
  const WallMicros lifetime = certificate.not_after - certificate.not_before;
  // One from the future was issued by a wrong clock.
  return now < certificate.not_before || now >= certificate.not_before + lifetime / 3 * 2;
}

}  // namespace gabion::pki
