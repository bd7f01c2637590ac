// Requests for public authorities, the certificate until one has come, and signatures as JSON wants them.
#include "common/pki/server_certificate.h"

#include <openssl/ec.h>
#include <openssl/x509v3.h>

#include <catch2/catch_test_macros.hpp>

#include "common/pki/account_key.h"
#include "common/pki/authority.h"
#include "common/pki/openssl.h"
#include "tests/support/sim/sim.h"

namespace gabion::pki {

TEST_CASE("a request names all hosts and is signed by its key") {
  const std::string key = make_key();
  const std::string der = *make_server_request(key, {"a.example", "b.example"});
  const auto* at = reinterpret_cast<const unsigned char*>(der.data());
  const Owned<X509_REQ> request(d2i_X509_REQ(nullptr, &at, static_cast<long>(der.size())));
  REQUIRE(request != nullptr);
  CHECK(X509_REQ_verify(request.get(), X509_REQ_get0_pubkey(request.get())) == 1);
  STACK_OF(X509_EXTENSION)* extensions = X509_REQ_get_extensions(request.get());
  auto* names = static_cast<GENERAL_NAMES*>(X509V3_get_d2i(extensions, NID_subject_alt_name, nullptr, nullptr));
  CHECK(sk_GENERAL_NAME_num(names) == 2);
  GENERAL_NAMES_free(names);
  sk_X509_EXTENSION_pop_free(extensions, X509_EXTENSION_free);
  CHECK(!make_server_request("no key", {"a.example"}).has_value());
}

TEST_CASE("a placeholder is good for TLS and is known for what it is") {
  sim::SimWorld world{1};
  const std::string key = make_key();
  const std::string chain = *make_placeholder(key, {"a.example"}, world.clock(), world.rng());
  CHECK(belongs_to(chain, key));
  CHECK_FALSE(belongs_to(chain, make_key()));
  CHECK_FALSE(is_issued_for(chain, {"a.example"}));
  const auto validity = read_validity(chain);
  REQUIRE(validity.has_value());
  CHECK(validity->not_before < world.clock().wall());
  CHECK(validity->not_after > world.clock().wall());
  CHECK_FALSE(read_validity("nothing").has_value());
}

TEST_CASE("a certificate is for the hosts that it names") {
  sim::SimWorld world{1};
  const Authority authority = Authority::create(ClusterId{{1}}, world.clock(), world.rng());
  const std::string chain = *authority.issue(*make_request(make_key()), NodeId{3}, world.clock(), world.rng());
  CHECK(is_issued_for(chain, {"n3"}));
  CHECK_FALSE(is_issued_for(chain, {"n3", "n4"}));
  CHECK_FALSE(is_issued_for("nothing", {"n3"}));
}

TEST_CASE("signatures are two numbers that the public key confirms") {
  const std::string pem = make_key();
  const AccountKey key = *AccountKey::load(pem);
  CHECK(key.x().size() == 32);
  CHECK(key.y().size() == 32);
  const Owned<EVP_PKEY> parsed = *key_from_pem(pem);
  for (int i = 0; i < 50; ++i) {  // numbers with leading zeros among them
    const std::string text = "text " + std::to_string(i);
    const std::string raw = key.sign(text);
    REQUIRE(raw.size() == 64);
    const auto* bytes = reinterpret_cast<const unsigned char*>(raw.data());
    ECDSA_SIG* signature = ECDSA_SIG_new();
    ECDSA_SIG_set0(signature, BN_bin2bn(bytes, 32, nullptr), BN_bin2bn(bytes + 32, 32, nullptr));
    unsigned char* der = nullptr;
    const int length = i2d_ECDSA_SIG(signature, &der);
    EVP_MD_CTX* context = EVP_MD_CTX_new();
    EVP_DigestVerifyInit(context, nullptr, EVP_sha256(), nullptr, parsed.get());
    CHECK(EVP_DigestVerify(context, der, static_cast<std::size_t>(length),
                           reinterpret_cast<const unsigned char*>(text.data()), text.size()) == 1);
    EVP_MD_CTX_free(context);
    OPENSSL_free(der);
    ECDSA_SIG_free(signature);
  }
  CHECK_FALSE(AccountKey::load("no key").has_value());
}

}  // namespace gabion::pki
