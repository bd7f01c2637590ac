#include <catch2/catch_test_macros.hpp>

#include "common/crypto/digest.h"
#include "gateway/data/keys/key_edits.h"
#include "gateway/data/keys/keys.h"
#include "tests/support/fakes/fake_metadata.h"
#include "tests/support/sim/sim.h"

namespace gabion::test {
namespace {

using namespace gateway::data;  // NOLINT: the subject of every line here
using std::chrono::seconds;

struct KeyWorld {
  sim::SimWorld world{7};
  FakeMetadata metadata{world.clock()};
  SecretKey master = SecretKey::random(world.rng());
  KeyStore keys{master, metadata, world.clock(), world.rng()};
  KeyStore elsewhere{master, metadata, world.clock(), world.rng()};  // another gateway

  KeyStore::DataKey make(const std::string& name) {
    auto made = world.run(keys.new_data_key(Context(), name));
    INFO((made ? "" : made.error().message));
    REQUIRE(made.has_value());
    return *made;
  }
  Result<SecretKey> open(KeyStore& by, const KeyStore::DataKey& key, KeyStore::Use use = KeyStore::Use::clients) {
    return world.run(by.open_data_key(Context(), key.wrapped, use));
  }
  bool opens(KeyStore& by, const KeyStore::DataKey& key) {
    const auto opened = open(by, key);
    return opened && as_text(opened->view()) == as_text(key.key.view());
  }
  KeyId id(const std::string& name) { return keys.known()->named(name)->id; }
  void change(const std::string& name, KeyStore::Edit edit) {
    REQUIRE(world.run(keys.change(Context(), id(name), std::move(edit))).has_value());
  }
};

}  // namespace

TEST_CASE("a data key opens at every gateway, and after a restart, under the same master key alone") {
  KeyWorld w;
  const auto made = w.make("default");
  CHECK(w.opens(w.elsewhere, made));
  KeyStore other(SecretKey::random(w.world.rng()), w.metadata, w.world.clock(), w.world.rng());
  CHECK(w.world.run(other.tenant_key(Context(), "default")).error().code == Errc::denied);
  CHECK(w.open(other, made).error().code == Errc::denied);
}

TEST_CASE("a key is rotated by its use, and what it has wrapped still opens") {
  KeyWorld w;
  KeyStore often(w.master, w.metadata, w.world.clock(), w.world.rng(), 50);
  std::vector<KeyStore::DataKey> made;
  made.reserve(300);
  for (int i = 0; i < 300; ++i) made.push_back(w.world.run(often.new_data_key(Context(), "default")).value());
  const std::uint32_t newest = often.wrapped_by(made.back().wrapped)->version;
  CHECK(newest > 2);
  CHECK(newest < 20);
  CHECK(std::ranges::all_of(made, [&](const KeyStore::DataKey& key) { return w.opens(w.elsewhere, key); }));
}

TEST_CASE("another master key wraps all keys anew, and opens alone what the old one had wrapped") {
  KeyWorld w;
  const SecretKey next = SecretKey::random(w.world.rng());
  const MasterKeys masters(w.master);
  KeyStore keys(masters, w.metadata, w.world.clock(), w.world.rng());
  const auto made = w.make("default");
  REQUIRE(w.world.run(w.keys.rotate(Context(), w.id("default"))).has_value());
  masters.replace({next, w.master});
  REQUIRE(w.world.run(keys.wrap_keys_anew(Context())).has_value());
  KeyStore after(next, w.metadata, w.world.clock(), w.world.rng());
  CHECK(w.opens(after, made));
  CHECK(w.world.run(after.new_data_key(Context(), "default")).has_value());
  KeyStore before(w.master, w.metadata, w.world.clock(), w.world.rng());
  CHECK(w.open(before, made).error().code == Errc::denied);
}

TEST_CASE("a destroyed key takes its data with it for good, also when another one gets its name") {
  KeyWorld w;
  const auto a = w.make("a"), b = w.make("b");
  const KeyId old = w.id("a");
  w.change("a", [](KeyRecord& key) { return destroy(key, 1); });
  CHECK(w.open(w.keys, a).error().code == Errc::denied);
  CHECK(w.open(w.keys, a, KeyStore::Use::upkeep).error().code == Errc::denied);
  CHECK(w.keys.is_destroyed(a.wrapped));
  CHECK(!w.keys.is_destroyed(b.wrapped));
  CHECK(w.opens(w.keys, b));
  CHECK(w.world.run(w.keys.new_data_key(Context(), "a")).error().code == Errc::denied);  // nobody makes one unasked
  REQUIRE(w.world.run(w.keys.create(Context(), "a", "")).has_value());
  CHECK(w.id("a") != old);
  CHECK(w.opens(w.keys, w.make("a")));
  CHECK(w.open(w.keys, a).error().code == Errc::denied);
}

TEST_CASE("a disabled key is refused to clients everywhere within its lease, and upkeep goes on") {
  KeyWorld w;
  const auto made = w.make("default");
  REQUIRE(w.opens(w.elsewhere, made));
  w.change("default", disable);
  CHECK(w.open(w.keys, made).error().code == Errc::denied);
  w.world.run_for(KeyStore::kLease);
  CHECK(w.open(w.elsewhere, made).error().code == Errc::denied);
  CHECK(w.world.run(w.elsewhere.check(Context(), made.wrapped)).error().code == Errc::denied);
  CHECK(w.world.run(w.elsewhere.wrap_anew(Context(), made)).error().code == Errc::denied);
  CHECK(w.open(w.elsewhere, made, KeyStore::Use::upkeep).has_value());
  w.change("default", enable);
  w.world.run_for(KeyStore::kLease);
  CHECK(w.opens(w.elsewhere, made));
}

TEST_CASE("a gateway that hears nothing serves nothing once the lease is over") {
  KeyWorld w;
  const auto made = w.make("default");
  REQUIRE(w.opens(w.elsewhere, made));
  w.metadata.out_of_reach = true;
  w.world.run_for(KeyStore::kLease / 2);
  CHECK(w.opens(w.elsewhere, made));
  w.world.run_for(KeyStore::kLease / 2);
  CHECK(w.open(w.elsewhere, made).error().code == Errc::unavailable);
  CHECK(w.open(w.elsewhere, made, KeyStore::Use::upkeep).has_value());
}

TEST_CASE("after a rotation new data keys are under the new version, and old ones open") {
  KeyWorld w;
  const auto before = w.make("default");
  REQUIRE(w.world.run(w.keys.rotate(Context(), w.id("default"))).has_value());
  const auto after = w.make("default");
  CHECK(w.keys.wrapped_by(before.wrapped)->version == 1);
  CHECK(w.keys.wrapped_by(after.wrapped)->version == 2);
  CHECK(w.opens(w.elsewhere, before));
  CHECK(w.opens(w.elsewhere, after));
  KeyStore::DataKey anew = before;
  anew.wrapped = w.world.run(w.elsewhere.wrap_anew(Context(), before)).value();
  CHECK(w.keys.wrapped_by(anew.wrapped)->version == 2);
  w.change("default", [](KeyRecord& key) { return destroy_version(key, 1, 1); });
  CHECK(w.open(w.keys, before).error().code == Errc::unavailable);
  CHECK(w.opens(w.keys, anew));
}

TEST_CASE("two who make the tenant's key at once end with the same one") {
  KeyWorld w;
  std::vector<task<Result<KeyStore::DataKey>>> both;
  both.push_back(w.keys.new_data_key(Context(), "default"));
  both.push_back(w.elsewhere.new_data_key(Context(), "default"));
  const auto made = w.world.run(gather(std::move(both)));
  REQUIRE((made[0] && made[1]));
  CHECK(w.opens(w.elsewhere, *made[0]));
  CHECK(w.opens(w.keys, *made[1]));
  CHECK(w.keys.known()->keys.size() == 1);
}

TEST_CASE("malformed wrapped keys and names are errors") {
  KeyWorld w;
  const auto made = w.make("default");
  for (std::size_t n = 0; n < made.wrapped.size(); ++n) {
    CHECK(!w.open(w.keys, {made.key, made.wrapped.substr(0, n)}).has_value());
    std::string flipped = made.wrapped;
    flipped[n] = static_cast<char>(flipped[n] ^ 0x10);
    CHECK(!w.open(w.keys, {made.key, flipped}).has_value());
  }
  CHECK(w.world.run(w.keys.tenant_key(Context(), "")).error().code == Errc::invalid);
  CHECK(w.world.run(w.keys.new_data_key(Context(), "default/none")).error().code == Errc::not_found);
  CHECK(w.world.run(w.keys.create(Context(), "default", "a b")).error().code == Errc::invalid);
  CHECK(w.world.run(w.keys.create(Context(), "default", "")).error().code == Errc::already_exists);
}

TEST_CASE("a key that is to be deleted is of no use until then, and can be kept") {
  KeyRecord key;
  key.add_versions()->set_number(1);
  key.mutable_versions(0)->set_material("wrapped");
  CHECK(schedule_deletion(key, 5, 6).error().code == Errc::invalid);
  CHECK(schedule_deletion(key, 5, 31).error().code == Errc::invalid);
  REQUIRE(schedule_deletion(key, 5, 7).has_value());
  CHECK(key.delete_at_us() == 5 + 7 * 24 * 3600 * 1'000'000ull);
  CHECK(check_enabled(key).error().code == Errc::denied);
  CHECK(enable(key).error().code == Errc::conflict);
  REQUIRE(cancel_deletion(key).has_value());
  CHECK(key.state() == KEY_DISABLED);
  REQUIRE(enable(key).has_value());
  CHECK(destroy_version(key, 1, 9).error().code == Errc::conflict);
  REQUIRE(destroy(key, 9).has_value());
  CHECK(key.versions(0).material().empty());
  CHECK(key.versions(0).destroyed_us() == 9);
  CHECK(enable(key).error().code == Errc::conflict);
}

TEST_CASE("a bucket has a key of its own, whose end touches nothing else, and which ends with the one above it") {
  KeyWorld w;
  const auto one = w.make("acme#1"), two = w.make("acme#2"), named = w.make("acme#1"), tenants = w.make("acme");
  CHECK(w.keys.known()->keys.size() == 3);
  CHECK(w.keys.wrapped_by(one.wrapped)->key == w.keys.wrapped_by(named.wrapped)->key);
  CHECK(w.opens(w.elsewhere, one));
  // A copy elsewhere outlives the bucket.
  KeyStore::DataKey copied = one;
  copied.wrapped = w.world.run(w.elsewhere.wrap_for_others(Context(), one.wrapped)).value().value();
  CHECK(!w.world.run(w.keys.wrap_for_others(Context(), copied.wrapped)).value());
  w.change("acme#1", [](KeyRecord& key) { return destroy(key, 1); });
  CHECK(w.open(w.keys, one).error().code == Errc::denied);
  CHECK(w.keys.is_destroyed(one.wrapped));
  CHECK(w.world.run(w.keys.new_data_key(Context(), "acme#1")).error().code == Errc::denied);
  for (const auto& key : {two, tenants, copied}) CHECK(w.opens(w.elsewhere, key));

  w.change("acme", disable);
  CHECK(w.open(w.keys, two).error().code == Errc::denied);
  CHECK(w.world.run(w.keys.check(Context(), two.wrapped)).error().code == Errc::denied);
  w.change("acme", enable);
  CHECK(w.opens(w.keys, two));
  w.change("acme", [](KeyRecord& key) { return destroy(key, 1); });
  CHECK(w.open(w.keys, two).error().code == Errc::denied);
  CHECK(w.keys.is_destroyed(two.wrapped));
  REQUIRE(w.world.run(w.keys.align_bucket_keys(Context())).has_value());
  CHECK(w.open(w.keys, two, KeyStore::Use::upkeep).error().code == Errc::denied);
  for (const auto& [id, key] : w.keys.known()->keys) CHECK(key->versions.empty());
  // The tenant goes on with another key, and so do its buckets.
  REQUIRE(w.world.run(w.keys.create(Context(), "acme", "")).has_value());
  CHECK(w.opens(w.elsewhere, w.make("acme#1")));
  CHECK(w.world.run(w.keys.new_data_key(Context(), "acme#")).error().code == Errc::invalid);
  CHECK(w.world.run(w.keys.new_data_key(Context(), "acme/none#1")).error().code == Errc::not_found);
}

TEST_CASE("keys of buckets are rotated with the one above them, unless that is rotated alone") {
  KeyWorld w;
  w.make("acme#1");
  REQUIRE(w.world.run(w.keys.rotate(Context(), w.id("acme"), KeyStore::Rotation::alone)).has_value());
  REQUIRE(w.world.run(w.keys.align_bucket_keys(Context())).has_value());
  CHECK(w.keys.known()->named("acme#1")->newest() == 1);
  REQUIRE(w.world.run(w.keys.rotate(Context(), w.id("acme"))).has_value());
  for (int i = 0; i < 2; ++i) REQUIRE(w.world.run(w.keys.align_bucket_keys(Context())).has_value());
  CHECK(w.keys.known()->named("acme#1")->newest() == 2);
  REQUIRE(w.world.run(w.keys.rotate(Context(), w.id("acme#1"), KeyStore::Rotation::alone)).has_value());
  REQUIRE(w.world.run(w.keys.align_bucket_keys(Context())).has_value());
  CHECK(w.keys.known()->named("acme#1")->newest() == 3);
  CHECK(w.keys.known()->named("acme")->newest() == 3);
}

TEST_CASE("the id of a bucket's key depends only on the bucket and the key above it") {
  for (int round = 0; round < 2; ++round) {
    for (metadata::BucketId bucket = 1; bucket <= 200; ++bucket) {
      for (const char letter : {'a', 'a', 'b', 'a'}) {
        const KeyId above = *KeyId::from_raw(std::string(16, letter));
        const std::string text = "gabion key of bucket " + std::to_string(bucket) + " below " + above.to_hex();
        REQUIRE(key_of_bucket(above, bucket).raw() == sha256(as_bytes(text)).substr(0, 16));
      }
    }
  }
}

TEST_CASE("the secret of ids is the same everywhere, also under another master key") {
  KeyWorld w;
  const auto text = [](const Result<SecretKey>& key) { return std::string(as_text(key.value().view())); };
  const std::string secret = text(w.world.run(w.keys.ids_secret(Context())));
  CHECK(text(w.world.run(w.elsewhere.ids_secret(Context()))) == secret);
  const SecretKey next = SecretKey::random(w.world.rng());
  KeyStore changing(MasterKeys({next, w.master}), w.metadata, w.world.clock(), w.world.rng());
  REQUIRE(w.world.run(changing.wrap_keys_anew(Context())).has_value());
  KeyStore after(next, w.metadata, w.world.clock(), w.world.rng());
  CHECK(text(w.world.run(after.ids_secret(Context()))) == secret);
  KeyStore before(w.master, w.metadata, w.world.clock(), w.world.rng());
  CHECK(w.world.run(before.ids_secret(Context())).error().code == Errc::denied);
}

}  // namespace gabion::test
