// Rotation while everything goes on: whatever was written can be read at every moment, and the old version goes in the end.
#include <catch2/catch_test_macros.hpp>

#include "common/log.h"
#include "gateway/data/keys/key_edits.h"
#include "maintenance/keys/rewrap.h"
#include "tests/support/sim/data_world.h"

namespace gabion::test {
namespace {

using namespace gateway::data;  // NOLINT: the subject of every line here
using std::chrono::seconds;

struct RotatingWorld : DataWorld {
  explicit RotatingWorld(std::uint64_t seed) : DataWorld({.seed = seed}), rewrapper(metadata, keys, world.clock(), {}) {
    log::set_level(log::Level::error);
  }
  ~RotatingWorld() { world.run(rewrapper.stop()); }

  // Writes, and reads what was written before, until it is told to end.
  task<void> use() {
    while (!ending) {
      const std::size_t size = world.rng().below(4) == 0 ? 300'000 : world.rng().below(3000) + 1;
      const std::string content = random_text(world.rng(), size);
      auto writer = co_await store.write(Context(), "default", size);
      REQUIRE(writer.has_value());
      REQUIRE((co_await (*writer)->append(as_bytes(content))).has_value());
      co_await world.clock().sleep(Duration(world.rng().below(20'000'000'000)));  // a slow client
      const auto written = co_await (*writer)->finish();
      REQUIRE(written.has_value());
      co_await world.clock().sleep(Duration(world.rng().below(1'000'000'000)));  // until it is committed
      contents[metadata.put("key" + std::to_string(contents.size()), written->manifest, written->intents)] = content;
      (*writer)->release();
      co_await read_some();
    }
    ++ended;
  }
  task<void> read_some() {
    for (int i = 0; i < 3; ++i) {
      const auto which = std::next(contents.begin(), static_cast<long>(world.rng().below(contents.size())));
      const auto [id, content] = *which;
      // What was looked up may be read only a while later.
      metadata::Manifest manifest = metadata.at(id);
      auto reader = co_await store.read(Context(), 0, id, std::move(manifest), 0, content.size());
      INFO((reader ? "" : reader.error().message));
      REQUIRE(reader.has_value());
      co_await world.clock().sleep(Duration(world.rng().below(5'000'000'000)));
      std::string got;
      for (;;) {
        const auto piece = co_await (*reader)->next();
        INFO((piece ? "" : piece.error().message));
        REQUIRE(piece.has_value());
        if (piece->empty()) break;
        got += piece->text();
      }
      CHECK((got == content));
    }
  }
  std::size_t versions() const {
    return keys.known()->named("default")->versions.size();
  }

  Rewrapper rewrapper;
  std::map<metadata::ManifestId, std::string> contents;
  bool ending = false;
  int ended = 0;
};

}  // namespace

TEST_CASE("rotations under writes and reads lose nothing, and end with one version") {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    RotatingWorld w(seed);
    Gate users;
    for (int i = 0; i < 4; ++i) spawn(w.world.executor(), users, "a client", w.use());
    w.world.run_for(seconds(30));
    w.rewrapper.start(w.world.executor());
    const KeyId id = w.keys.known()->named("default")->id;
    for (int i = 0; i < 3; ++i) {
      REQUIRE(w.world.run(w.keys.rotate(Context(), id)).has_value());
      w.world.run_for(seconds(100));
    }
    w.ending = true;
    w.world.run(users.close());
    CHECK(w.ended == 4);
    CHECK(w.versions() == 1);
    for (const auto& [manifest, content] : w.contents) {
      CHECK(w.keys.wrapped_by(w.metadata.at(manifest).wrapped_key())->version == 4);
      CHECK((w.read(manifest).value() == content));
    }
  }
}

TEST_CASE("who has read a manifest before its version went may try again, and does not take it for garbage") {
  RotatingWorld w(1);
  const metadata::ManifestId id = w.put("key", "content");
  const std::string earlier = w.metadata.at(id).wrapped_key();
  REQUIRE(w.world.run(w.keys.rotate(Context(), w.keys.known()->named("default")->id)).has_value());
  w.rewrapper.start(w.world.executor());
  w.world.run_for(std::chrono::minutes(10));
  REQUIRE(w.versions() == 1);
  CHECK(!w.keys.is_destroyed(earlier));
  CHECK(w.world.run(w.keys.open_data_key(Context(), earlier, KeyStore::Use::clients)).error().code == Errc::unavailable);
  CHECK(w.read(id).value() == "content");
}

TEST_CASE("a key is destroyed when its waiting time is over, unless that was cancelled") {
  RotatingWorld w(1);
  const metadata::ManifestId id = w.put("key", "content");
  const KeyId key = w.keys.known()->named("default")->id;
  const auto schedule = [&w](KeyRecord& record) { return schedule_deletion(record, w.world.clock().wall(), 7); };
  REQUIRE(w.world.run(w.keys.change(Context(), key, schedule)).has_value());
  REQUIRE(w.world.run(w.rewrapper.run_once(Context())).has_value());
  CHECK(w.read(id).error().code == Errc::denied);
  REQUIRE(w.world.run(w.keys.change(Context(), key, cancel_deletion)).has_value());
  REQUIRE(w.world.run(w.keys.change(Context(), key, enable)).has_value());
  CHECK(w.read(id).value() == "content");
  REQUIRE(w.world.run(w.keys.change(Context(), key, schedule)).has_value());
  w.world.run_for(std::chrono::hours(7 * 24 + 1));
  REQUIRE(w.world.run(w.rewrapper.run_once(Context())).has_value());
  CHECK(w.keys.known()->find(key)->record.state() == KEY_DESTROYED);
  CHECK(w.keys.is_destroyed(w.metadata.at(id).wrapped_key()));
}

TEST_CASE("repair leaves alone what is under a destroyed key, and goes on under a disabled one") {
  RotatingWorld w(1);
  const metadata::ManifestId id = w.put("key", std::string(400'000, 'x'));
  const KeyId key = w.keys.known()->named("default")->id;
  Repairer repairer(w.store, {});
  const auto lose_shard = [&] {
    const BlockRef block = w.block(id);
    w.home_drive(block.id, 0).lose(w.key(block.id, 0));
    return w.world.run(repairer.make_whole(Context(), 0, id, block.id, {0}));
  };
  REQUIRE(w.world.run(w.keys.change(Context(), key, disable)).has_value());
  CHECK(lose_shard().value());
  CHECK(w.all_at_home(w.block(id)));
  REQUIRE(w.world.run(w.keys.change(Context(), key, [](KeyRecord& record) { return destroy(record, 1); })).has_value());
  CHECK_FALSE(lose_shard().value());
  w.world.run(repairer.stop());
}

TEST_CASE("the key of a bucket that is gone is forgotten, but not while anything is under it") {
  RotatingWorld w(1);
  const auto write = [&w](const std::string& tenant) {
    auto writer = w.world.run(w.store.write(Context(), tenant, 4));
    REQUIRE(w.world.run((*writer)->append(as_bytes("text"))).has_value());
    const auto written = w.world.run((*writer)->finish());
    (*writer)->release();
    return w.metadata.put(tenant, written->manifest);
  };
  const metadata::ManifestId kept = write("default#1");  // the fake metadata has no buckets
  write("default#2");
  w.metadata.remove("default#2");
  const KeyId one = w.keys.known()->named("default#1")->id, two = w.keys.known()->named("default#2")->id;
  w.rewrapper.start(w.world.executor());
  w.world.run_for(std::chrono::minutes(20));
  CHECK(w.keys.known()->find(two));  // nobody goes through everything for one of them
  REQUIRE(w.world.run(w.keys.rotate(Context(), w.keys.known()->named("default")->id, KeyStore::Rotation::alone)).has_value());
  w.world.run_for(std::chrono::minutes(20));
  CHECK(!w.keys.known()->find(two));
  CHECK(w.keys.known()->find(one));
  CHECK(w.read(kept).value() == "text");
  // Nor when it follows a rotation, which leaves nothing under the version that it had.
  REQUIRE(w.world.run(w.keys.rotate(Context(), w.keys.known()->named("default")->id)).has_value());
  w.world.run_for(std::chrono::minutes(10));
  REQUIRE(w.keys.known()->find(one));
  CHECK(w.read(kept).value() == "text");
}

}  // namespace gabion::test
