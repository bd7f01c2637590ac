// The worker that deletes expired objects, in simulated time.
#include "gateway/upkeep/expirer.h"

#include "common/log.h"
#include "tests/support/fakes/newest_level.h"
#include "tests/unit/metadata/swift_commands.h"
#include "tests/unit/routed/routed_world.h"

namespace gabion::metadata::test {
namespace {

using gateway::upkeep::Expirer;

struct ExpiryWorld : RoutedWorld {
  explicit ExpiryWorld(WallMicros keep_us = 0) : expirer(gateway.metadata(), world.clock(), keep_us, [this] { return leads; }) {
    log::set_level(log::Level::off);
    upgrade();
    expirer.start(world.executor());
  }
  ~ExpiryWorld() { world.run(expirer.stop()); }

  WallMicros in(int seconds) { return world.clock().wall() + seconds * 1'000'000LL; }
  void pass(int seconds) { world.run_for(std::chrono::seconds(seconds)); }
  BucketCount count(BucketId bucket) { return world.run(gateway.metadata().counts(Context(), {{bucket}})).value().counts.at(0); }

  bool leads = true;
  Expirer expirer;
};

}  // namespace

TEST_CASE("expired objects of all groups are deleted within seconds, and no others") {
  ExpiryWorld w;
  const BucketId bucket = w.make_bucket("b");
  const WallMicros soon = w.in(20);
  for (int i = 0; i < 700; ++i) w.commit(expiring(put(bucket, std::to_string(i), "x"), soon));
  w.commit(expiring(put(bucket, "later", "x"), w.in(100)));
  w.commit(put(bucket, "never", "x"));
  w.groups.split(bucket, "5");
  w.pass(20);
  CHECK(w.count(bucket).objects == 702);
  w.pass(10);
  CHECK(w.names(list_of(bucket)) == std::vector<std::string>{"later", "never"});
  CHECK(w.world.run(w.gateway.metadata().journal(Context(), 0, bucket, 0, 10'000)).value().entries.back().origin().cause() ==
        CAUSE_EXPIRATION);
  w.commit(expiring(put(bucket, "late", "x"), w.in(-3600)));
  w.pass(80);
  CHECK(w.names(list_of(bucket)) == std::vector<std::string>{"never"});
}

TEST_CASE("an object that is replaced or prolonged while it is swept stays, and a failed deletion is repeated") {
  ExpiryWorld w;
  const BucketId bucket = w.make_bucket("b");
  for (const char* key : {"due", "prolonged", "replaced"}) w.commit(expiring(put(bucket, key, "x"), w.in(1)));
  auto& root = w.groups.at(0);
  root.fail_next_commit(Error(Errc::internal, "it fails once"));
  int attempts = 0;
  root.before_commit([&](const Command& command) { return command.has_delete_objects() && ++attempts == 2; },
                     [&] {
                       root.apply(post(bucket, "prolonged", w.in(1000)));
                       root.apply(put(bucket, "replaced", "y"));
                     });
  w.pass(20);
  CHECK(attempts == 2);
  CHECK(w.names(list_of(bucket)) == std::vector<std::string>{"prolonged", "replaced"});
}

TEST_CASE("expiry hides a version of a versioned bucket behind a marker, and never removes a locked one") {
  ExpiryWorld w;
  Command create = create_bucket("versioned");
  create.mutable_create_bucket()->set_object_lock(true);
  const BucketId versioned = w.commit(create).bucket().id();
  const BucketId plain = w.make_bucket("plain");
  const auto put_locked = [&](BucketId bucket, Versioning versioning) {
    Command command = under(versioning, expiring(put(bucket, "k", "kept"), w.in(1)));
    command.mutable_put_object()->mutable_version()->mutable_lock()->set_mode(LOCK_COMPLIANCE);
    command.mutable_put_object()->mutable_version()->mutable_lock()->set_until_us(w.in(1000));
    return w.commit(command).version();
  };
  const std::string id = put_locked(versioned, VERSIONING_ENABLED).version_id();
  put_locked(plain, VERSIONING_NEVER);
  w.pass(20);
  CHECK(w.text(versioned, "k") == "(none)");
  const Object old = w.world.run(w.gateway.metadata().version(Context(), versioned, "k", id, Metadata::With::manifest)).value();
  CHECK(old.manifest.inline_data() == "kept");
  CHECK(old.version.delete_at_us() == 0);
  CHECK(w.text(plain, "k") == "kept");
  w.pass(3700);
  CHECK(w.text(plain, "k") == "(none)");
}

TEST_CASE("the expirer asks little when idle, and does nothing when paused or on a node that does not lead") {
  ExpiryWorld w;
  const BucketId bucket = w.make_bucket("b");
  w.pass(5);
  const std::uint64_t before = w.groups.answered;
  w.pass(30);
  CHECK(w.groups.answered - before <= 20);
  w.commit(expiring(put(bucket, "k", "x"), w.in(1)));
  w.expirer.set_paused(true);
  w.pass(30);
  w.leads = false;
  w.expirer.set_paused(false);
  w.pass(30);
  CHECK(w.text(bucket, "k") == "x");
  w.leads = true;
  w.pass(5);
  CHECK(w.text(bucket, "k") == "(none)");
}

TEST_CASE("the expirer has the objects of level 0 counted, even if it is paused") {
  sim::SimWorld world(1);
  gabion::test::MemoryMetadata group(world.clock());
  const BucketId bucket = group.apply(create_bucket("b")).bucket().id();
  put_old_objects(bucket, [&](Command command) { group.apply(std::move(command)); });
  gabion::test::raise_to_newest_level(group);
  const auto count = [&] { return world.run(group.counts(Context(), {{bucket}})).value().counts.at(0); };
  CHECK_FALSE(count().complete);
  Expirer expirer(group, world.clock(), 0, [] { return true; });
  expirer.set_paused(true);
  expirer.start(world.executor());
  world.run_for(std::chrono::seconds(10));
  CHECK(count() == BucketCount{kOldObjects, 2 * kOldObjects});
  world.run(expirer.stop());
}

TEST_CASE("expired objects are kept for the configured time") {
  ExpiryWorld w(100'000'000);
  const BucketId bucket = w.make_bucket("b");
  w.commit(expiring(put(bucket, "k", "x"), w.in(1)));
  w.pass(90);
  CHECK(w.text(bucket, "k") == "x");
  w.pass(20);
  CHECK(w.text(bucket, "k") == "(none)");
}

TEST_CASE("a write under a clock that was a year ahead does not postpone later expiry") {
  ExpiryWorld w;
  const BucketId bucket = w.make_bucket("b");
  Command early = put(bucket, "early", "x");
  early.set_time_us(w.in(365 * 86400));
  w.groups.at(0).apply(early);
  w.commit(expiring(put(bucket, "k", "x"), w.in(60)));
  w.pass(80);
  CHECK(w.text(bucket, "k") == "(none)");
}

TEST_CASE("a group that does not answer hardly delays expiry in the others") {
  ExpiryWorld w;
  const BucketId bucket = w.make_bucket("b");
  for (int i = 0; i < 2000; ++i) w.commit(expiring(put(bucket, std::to_string(i), "x"), w.in(600)));
  w.groups.split(bucket, "z");
  w.pass(550);
  w.groups.before_read = [&](ReadRequest request) -> task<void> {
    if (request.has_expired() && request.group() != 0) co_await w.world.clock().sleep(std::chrono::seconds(11));
  };
  w.pass(85);
  CHECK(w.count(bucket).objects == 0);
  w.groups.before_read = nullptr;
  w.pass(15);
}

}  // namespace gabion::metadata::test
