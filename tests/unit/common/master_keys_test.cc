#include <catch2/catch_test_macros.hpp>

#include "common/crypto/keystream.h"
#include "common/crypto/master_keys.h"
#include "common/encoding.h"

using namespace gabion;

TEST_CASE("while one master key takes the place of another, both open what is wrapped and the first one wraps") {
  SeededRng rng(1);
  const SecretKey old = SecretKey::random(rng), next = SecretKey::random(rng);
  const MasterKeys keys(old);
  const MasterKeys elsewhere = keys;
  std::string wrapped = wrap(keys, as_bytes("secret"), "purpose", rng);
  keys.replace({next, old});
  CHECK(*unwrap(elsewhere, wrapped, "purpose") == "secret");
  CHECK_FALSE(unwrap(elsewhere, wrapped, "another purpose").has_value());
  CHECK(*wrap_anew(elsewhere, wrapped, "purpose", rng));
  CHECK_FALSE(*wrap_anew(elsewhere, wrapped, "purpose", rng));
  CHECK(*unwrap(next, wrapped, "purpose") == "secret");
  CHECK_FALSE(unwrap(old, wrapped, "purpose").has_value());
  keys.replace({next});
  CHECK(*unwrap(elsewhere, wrapped, "purpose") == "secret");
}

TEST_CASE("a key's fingerprint tells it from others and nothing else of it") {
  SeededRng rng(1);
  const SecretKey one = SecretKey::random(rng), other = SecretKey::random(rng);
  CHECK(fingerprint(one) == fingerprint(one));
  CHECK(fingerprint(one) != fingerprint(other));
  CHECK(fingerprint(one).size() == 32);
}

// NIST SP 800-38A, F.5.5, begins its counter elsewhere; the first block here is AES of a zero block: FIPS 197's cipher itself.
TEST_CASE("a keystream is AES in counter mode from zero, and the same from any position on") {
  const SecretKey zero;
  std::string stream(100, '\0');
  Keystream(zero, 0).apply(as_bytes(stream), reinterpret_cast<std::byte*>(stream.data()));
  CHECK(hex_encode(as_bytes(stream).first(16)) == "dc95c078a2408989ad48a21492842087");  // AES-256 of zeros by a key of zeros
  for (std::size_t position = 0; position < stream.size(); ++position) {
    std::string rest(stream.size() - position, '\0');
    Keystream(zero, position).apply(as_bytes(rest), reinterpret_cast<std::byte*>(rest.data()));
    CHECK(rest == stream.substr(position));
  }
}
