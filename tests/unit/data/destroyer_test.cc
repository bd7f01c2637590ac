// What is ordered to be destroyed goes, with the keys that it was under, and nothing else does.
#include "maintenance/keys/destroyer.h"

#include <catch2/catch_test_macros.hpp>

#include "common/log.h"
#include "gateway/data/keys/key_edits.h"
#include "tests/support/fakes/memory_metadata.h"
#include "tests/support/fakes/newest_level.h"
#include "tests/support/sim/sim.h"
#include "tests/unit/metadata/commands.h"

namespace gabion::test {
namespace {

using namespace gateway::data;  // NOLINT: the subject of every line here
namespace commands = metadata::test;

struct DestroyerWorld {
  DestroyerWorld() {
    log::set_level(log::Level::error);
    raise_to_newest_level(metadata);
  }
  ~DestroyerWorld() { world.run(destroyer.stop()); }

  metadata::BucketId make(const std::string& name) {
    metadata::Command command = commands::create_bucket(name);
    command.mutable_create_bucket()->set_owner("acme");
    return metadata.apply(command).bucket().id();
  }
  metadata::Version put(metadata::BucketId bucket, const std::string& key) {
    const auto made = world.run(keys.new_data_key(Context(), "acme#" + std::to_string(bucket)));
    REQUIRE(made.has_value());
    metadata::Command command = commands::put_blocks(bucket, key, key, 1000);
    command.mutable_put_object()->mutable_manifest()->set_wrapped_key(made->wrapped);
    return metadata.apply(command).version();
  }
  // As a gateway copies.
  void copy(metadata::BucketId bucket, const std::string& key, const metadata::Version& source) {
    metadata::Command command = commands::copy(bucket, key, source);
    auto wrapped = world.run(keys.wrap_for_others(Context(), wrapped_key(source)));
    metadata::WrappedAnew& anew = *command.mutable_put_object()->add_wrapped();
    anew.set_manifest(source.manifest());
    anew.set_key(wrapped.value().value());
    REQUIRE(metadata.apply(command).outcome() == metadata::APPLIED);
  }
  std::string wrapped_key(const metadata::Version& version) {
    return world.run(metadata.manifest(Context(), 0, version.manifest())).value().wrapped_key();
  }
  bool opens(const std::string& wrapped) {
    return world.run(keys.open_data_key(Context(), wrapped, KeyStore::Use::clients)).has_value();
  }
  bool has(metadata::BucketId bucket, const std::string& key) {
    return world.run(metadata.object(Context(), bucket, key, metadata::Metadata::With::version)).has_value();
  }
  KeyId order(const std::string& bucket, const std::string& object) {
    Destruction what;
    what.set_tenant("acme");
    what.set_bucket(bucket);
    what.set_object(object);
    return world.run(destroyer.order(Context(), std::move(what))).value();
  }
  void carry_out() { REQUIRE(world.run(destroyer.run_once(Context())).value()); }
  const Destruction& state(const KeyId& id) { return *keys.known()->destructions.at(id); }
  std::uint32_t version(const std::string& key) { return keys.known()->named(key)->newest(); }
  void erase_blocks() {
    metadata::Command confirm, finish;
    const auto all = world.run(metadata.doomed(Context(), 0, 0, 100)).value();
    for (const auto& doomed : all) {
      confirm.mutable_confirm_doomed()->add_manifests(doomed.manifest());
      finish.mutable_finish_doomed()->add_manifests(doomed.manifest());
    }
    metadata.apply(confirm);
    metadata.apply(finish);
  }

  sim::SimWorld world{3};
  MemoryMetadata metadata{world.clock()};
  KeyStore keys{SecretKey::random(world.rng()), metadata, world.clock(), world.rng()};
  std::optional<WallMicros> garbage;  // the oldest of all drives
  Destroyer destroyer{metadata, keys, world.clock(), world.rng(), options()};

 private:
  Destroyer::DestroyerOptions options() {
    Destroyer::DestroyerOptions out;
    out.oldest_garbage = [this](const metadata::ClusterState&) { return garbage; };
    return out;
  }
};

}  // namespace

TEST_CASE("a destroyed bucket cannot be read from the order on, and copies elsewhere can") {
  DestroyerWorld w;
  const auto one = w.make("one"), two = w.make("two");
  const auto gone = w.put(one, "gone"), copied = w.put(one, "copied"), other = w.put(two, "other");
  w.copy(two, "copy", copied);
  const std::string old_key = w.wrapped_key(gone);
  REQUIRE(w.opens(old_key));
  const KeyId id = w.order("one", "");
  CHECK(!w.opens(old_key));
  CHECK(w.opens(w.wrapped_key(copied)));
  CHECK(w.opens(w.wrapped_key(other)));
  w.carry_out();
  CHECK(w.world.run(w.metadata.bucket(Context(), "one")).error().code == Errc::not_found);
  CHECK(w.state(id).objects() == 2);
  CHECK(w.state(id).own_size() == 1);
  // What old copies of the metadata have of the one that was shared is under the tenant's key, which is rotated.
  CHECK(w.version("acme") == 2);
  REQUIRE(w.world.run(w.keys.align_bucket_keys(Context())).has_value());
  CHECK(w.version("acme#" + std::to_string(two)) == 2);
  CHECK(w.has(two, "copy"));
  CHECK(w.opens(w.wrapped_key(copied)));
}

TEST_CASE("a destroyed object leaves no manifest that it had for itself, and its bucket another key") {
  DestroyerWorld w;
  const auto one = w.make("one"), two = w.make("two");
  const auto mine = w.put(one, "object"), other = w.put(one, "other");
  const auto elsewhere = w.put(two, "object");
  const std::string bucket_key = "acme#" + std::to_string(one);
  const KeyId id = w.order("one", "object");
  w.carry_out();
  CHECK(!w.has(one, "object"));
  CHECK(w.has(one, "other"));
  CHECK(w.has(two, "object"));
  REQUIRE(w.state(id).manifests_size() == 1);
  CHECK(w.state(id).manifests(0) == mine.manifest());
  CHECK(w.state(id).shared_bytes() == 0);
  CHECK(w.version(bucket_key) == 2);
  CHECK(w.version("acme") == 1);
  const auto known = w.keys.known();
  CHECK(known->manifests_erased_after(0) == std::vector{mine.manifest()});
  CHECK(known->manifests_erased_after(1'000'000).empty());

  w.copy(two, "copy", other);
  const KeyId second = w.order("one", "other");
  w.carry_out();
  CHECK(w.state(second).manifests_size() == 0);
  CHECK(w.state(second).shared_bytes() == 1000);
  CHECK(w.has(two, "copy"));
}

TEST_CASE("destroying a copy retires the key of the bucket that it came from") {
  DestroyerWorld w;
  const auto one = w.make("one"), two = w.make("two");
  w.copy(two, "copy", w.put(one, "original"));
  const KeyId id = w.order("two", "copy");
  w.carry_out();
  const KnownKeyPtr first = w.keys.known()->named("acme#" + std::to_string(one));
  CHECK(first->newest() == 2);
  CHECK(std::ranges::count(w.state(id).keys(), first->id.raw(), &KeyUpTo::id) == 1);
}

TEST_CASE("an order names the master key only when nothing is left of the keys that the object was under") {
  DestroyerWorld w;
  const auto bucket = w.make("one");
  w.put(bucket, "object");
  const KeyId id = w.order("one", "object");
  w.carry_out();
  w.carry_out();
  CHECK(w.state(id).master_keys().empty());
  const KeyId key = w.keys.known()->named("acme#" + std::to_string(bucket))->id;
  REQUIRE(w.world.run(w.keys.change(Context(), key, [](KeyRecord& old) { return destroy_version(old, 1, 1); })).has_value());
  w.carry_out();
  REQUIRE(w.state(id).master_keys_size() == 1);
  CHECK(w.state(id).master_keys(0) == w.keys.master_key_names().front());
}

TEST_CASE("an order tells when its blocks were released, and when they were on no drive any more") {
  DestroyerWorld w;
  w.put(w.make("one"), "object");
  const KeyId id = w.order("one", "object");
  const auto look = [&w] {
    w.world.run_for(std::chrono::minutes(2));
    w.carry_out();
  };
  w.carry_out();
  REQUIRE(w.state(id).removed_us() != 0);
  look();
  CHECK(w.state(id).released_us() == 0);
  w.erase_blocks();
  look();
  REQUIRE(w.state(id).released_us() != 0);
  look();
  CHECK(w.state(id).erased_us() == 0);  // a drive does not tell
  w.garbage = w.state(id).removed_us();
  look();
  CHECK(w.state(id).erased_us() == 0);
  w.garbage = w.world.clock().wall();  // of something else
  look();
  CHECK(w.state(id).erased_us() != 0);
}

TEST_CASE("a bucket does not count as removed while the pieces of a large object are there") {
  DestroyerWorld w;
  const auto bucket = w.make("one");
  w.metadata.apply(commands::create_upload(bucket, "k", "u"));
  std::vector<std::pair<std::uint32_t, std::string>> parts;
  for (std::uint32_t number = 1; number <= 1001; ++number) {
    parts.emplace_back(number, std::to_string(number));
    w.metadata.apply(commands::put_part(bucket, "k", "u", number, parts.back().second, 1000));
  }
  REQUIRE(w.metadata.apply(commands::complete(bucket, "k", "u", parts)).outcome() == metadata::APPLIED);
  const KeyId id = w.order("one", "");
  CHECK_FALSE(w.world.run(w.destroyer.run_once(Context())).value());
  metadata::Command drop;
  drop.mutable_drop_slices();
  while (w.metadata.apply(drop).more()) continue;
  w.carry_out();
  CHECK(w.state(id).removed_us() != 0);
}

}  // namespace gabion::test
