// What a follower learns from the version feed, against the stored rows, while random commands run and ranges are split.
#include "gateway/upkeep/version_feed.h"

#include <catch2/generators/catch_generators.hpp>
#include <catch2/generators/catch_generators_range.hpp>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tests/unit/metadata/random_commands.h"
#include "tests/unit/metadata/swift_commands.h"
#include "tests/unit/routed/merging.h"
#include "tests/unit/routed/routed_world.h"

namespace gabion::metadata::test {
namespace {

using gateway::upkeep::FeedBatch;
using gateway::upkeep::FeedCursor;
using gateway::upkeep::FeedItem;
using gateway::upkeep::VersionFeed;

// By stored key and inverted sequence, which is the order of a scan.
using FedVersions = std::map<std::pair<std::string, std::uint64_t>, std::string>;

std::string comparable(Version version) {
  if (version.has_entry()) {
    version.mutable_entry()->clear_live();
    version.mutable_entry()->clear_stored();
    version.mutable_entry()->clear_longest();
  }
  return version.SerializeAsString();
}

struct FeedWorld : RoutedWorld {
  explicit FeedWorld(std::uint64_t seed = 1, bool disk = false) : RoutedWorld(seed) {
    upgrade();
    Command command = create_bucket("followed");
    command.mutable_create_bucket()->set_disk(disk);
    bucket = commit(command).bucket().id();
  }

  FedVersions stored() {
    FedVersions out;
    for (const GroupId group : groups.all()) {
      for_each<Version>(groups.at(group).store(), Table::objects, keys::rows_from(bucket, {}), 0,
                        [&](const std::string& row, const Version& version) {
                          if (!groups.at(group).range().owns(row)) return;
                          out[{std::string(keys::key_of_row(row).key), ~version.sequence()}] = comparable(version);
                        });
    }
    return out;
  }
  std::size_t rows(Table table, const std::string& prefix = {}) {
    std::size_t sum = 0;
    for (const GroupId group : groups.all()) sum += count_rows(groups.at(group).store(), table, prefix);
    return sum;
  }
  void trim(WallMicros before) {
    Command command;
    command.mutable_trim_journal()->set_before_us(before);
    command.mutable_trim_journal()->set_limit(1000);
    for (const GroupId group : groups.all()) {
      while (groups.at(group).apply(command).more()) {
      }
    }
  }

  std::uint64_t below(std::uint64_t n) { return world.rng().below(n); }
  std::string any_key() {
    std::string key(1, static_cast<char>('a' + below(4)));
    while (key.size() < 5 && below(2) == 0) key.append("/").append(1, static_cast<char>('a' + below(2)));
    return key;
  }
  void remove_any_version() {
    ListVersionsRequest request;
    request.bucket = bucket;
    const auto versions = world.run(gateway.metadata().list_versions(Context(), request)).value().versions;
    if (versions.empty()) return;
    const ListedVersion& version = versions[below(versions.size())];
    Command command = remove(bucket, version.key);
    command.mutable_delete_object()->set_version_id(version.version_id);
    commit(command);
  }
  void move_any_node() {
    const std::string end = below(2) == 0 ? "/" : "";
    Command command;
    command.mutable_move_node()->set_bucket(bucket);
    command.mutable_move_node()->set_source(any_key() + end);
    command.mutable_move_node()->set_key(any_key() + end);
    if (validate(command)) commit(command);
  }
  void change(Versioning versioning) {
    const std::string key = any_key();
    const std::string block = "block" + std::to_string(++blocks);
    const auto current = get(bucket, key);
    const std::uint64_t kind = below(10);
    if (kind == 0) {
      commit(under(versioning, remove(bucket, key)));
    } else if (kind == 1) {
      commit(post(bucket, key));
    } else if (kind <= 3 && is_disk(bucket)) {
      move_any_node();
    } else if (kind == 2 && current) {
      commit(under(versioning, rename(bucket, key, key + "b", current->version.sequence())));
    } else if (kind == 3 && current) {
      commit(append(bucket, key, block, 3, current->version.size()));
    } else if (kind <= 6) {
      remove_any_version();
    } else {
      commit(under(versioning, put_blocks(bucket, key, block, 1000)));
    }
  }
  // One step of a split, or of the trimming after one.
  void divide() {
    if (pending && !std::exchange(carried_out, true)) {
      groups.carry_out(*pending);
    } else if (pending) {
      groups.finish(*std::exchange(pending, std::nullopt));
    } else if (below(2) == 0) {
      pending = groups.decide(cluster::boundary_at(bucket, is_disk(bucket) || below(6) == 0 ? "" : any_key()));
      carried_out = false;
    } else {
      for (const GroupId group : groups.all()) groups.trim(group, 7);
    }
  }

  BucketId bucket = 0;
  int blocks = 0;
  std::optional<GroupId> pending;
  bool carried_out = false;
};

struct FeedConsumer {
  FeedConsumer(FeedWorld& in, std::string name) : w(in), feed(in.gateway.metadata(), in.bucket, std::move(name)) {}

  FeedBatch pull(std::size_t limit = 1000) {
    FeedBatch batch = w.world.run(feed.next(Context(), cursor, limit)).value();
    if (batch.scan_began) known.clear();
    for (const FeedItem& item : batch.items) {
      const std::pair identity(item.stored_key, ~item.version.sequence());
      if (batch.scan) REQUIRE((known.empty() || known.rbegin()->first < identity));
      if (!batch.scan && item.version.manifest() != 0 && !is_held(item)) ++unheld;
      if (item.removed)
        known.erase(identity);
      else
        known[identity] = comparable(item.version);
    }
    cursor = batch.cursor;
    return batch;
  }
  bool is_held(const FeedItem& item) const {
    return w.world.run(w.gateway.metadata().manifest(Context(), item.group, item.version.manifest())).has_value();
  }
  void catch_up() {
    while (!pull().caught_up) {
    }
  }
  void release() const { w.world.run(feed.release(Context(), cursor)).value(); }
  void stop() const { w.world.run(feed.stop(Context())).value(); }

  FeedWorld& w;
  VersionFeed feed;
  FeedCursor cursor;
  FedVersions known;
  int unheld = 0;
};

TEST_CASE("followers learn every version and every change, with its contents, through splits") {
  const std::uint64_t seed = GENERATE(range(0, 16));
  CAPTURE(seed);
  const bool disk = seed % 4 == 3;
  FeedWorld w(seed, disk);
  const auto versioning = [&] {
    if (seed % 4 == 0) return VERSIONING_NEVER;
    return seed % 4 == 1 && w.below(3) == 0 ? VERSIONING_SUSPENDED : VERSIONING_ENABLED;
  };
  for (int i = 0; i < 60; ++i) w.change(versioning());
  FeedConsumer quick(w, "quick"), slow(w, "slow");
  for (int step = 0; step < 160; ++step) {
    w.change(versioning());
    if (w.below(10) == 0) w.divide();
    if (w.below(30) == 0) w.trim(0);
    FeedConsumer& consumer = w.below(5) == 0 ? slow : quick;
    const FeedBatch batch = consumer.pull(1 + w.below(3));
    REQUIRE_FALSE(batch.gap);
    if (batch.caught_up) REQUIRE(consumer.known == w.stored());
    if (w.below(3) == 0) consumer.release();
  }
  for (const GroupId group : w.groups.all()) w.groups.trim(group);
  for (FeedConsumer* consumer : {&quick, &slow}) {
    consumer->catch_up();
    REQUIRE(consumer->known == w.stored());
    CHECK(consumer->unheld == 0);
    for (const GroupId group : w.groups.all()) check_references(w.groups.at(group).store());
    consumer->stop();
  }
  w.trim(0);
  CHECK(w.rows(Table::other, keys::all_version_logs()) + w.rows(Table::other, keys::all_followers()) == 0);
  for (const GroupId group : w.groups.all()) check_references(w.groups.at(group).store());
}

TEST_CASE("followers continue through merges without a scan, also when ranges split again") {
  const std::uint64_t seed = GENERATE(range(0, 16));
  CAPTURE(seed);
  FeedWorld w(seed, seed % 8 == 7);
  Merging merging(w);
  FeedConsumer consumer(w, "backup");
  const auto pull = [&] {
    const FeedBatch batch = consumer.pull(1 + w.below(3));
    REQUIRE_FALSE(batch.gap);
    if (batch.caught_up) REQUIRE(consumer.known == w.stored());
    consumer.release();
    return batch.caught_up;
  };
  for (int month = 0; month < 12; ++month) {
    for (std::uint64_t steps = w.below(20); steps > 0; --steps) {
      if (w.below(2) == 0) w.change(VERSIONING_ENABLED);
      if (w.below(2) == 0) w.divide();
      if (w.below(4) == 0) pull();
    }
    while (w.pending) w.divide();
    while (!pull()) continue;
    merging.age();
    merging.drain();
    if (w.below(2) == 0) w.change(VERSIONING_ENABLED);  // a target may have changes that are not read yet
    merging.merge();
  }
  while (!pull()) continue;
  REQUIRE(merging.age_and_merge() == 1);
  w.commit(put(w.bucket, "last", "1"));
  REQUIRE(pull());
  CHECK(consumer.cursor.spans_size() == 1);
  CHECK(consumer.unheld == 0);
}

TEST_CASE("a cursor that was put back has expired, also when the changes that it lacks were in a merged range") {
  FeedWorld w;
  Merging merging(w);
  FeedConsumer consumer(w, "backup");
  const bool knows_the_split = GENERATE(false, true);
  consumer.catch_up();
  w.groups.split(w.bucket, "m");
  if (knows_the_split) consumer.catch_up();
  const FeedCursor old = consumer.cursor;
  w.commit(put(w.bucket, "z", "1"));
  consumer.catch_up();
  consumer.release();
  REQUIRE(merging.age_and_merge() == 1);
  CHECK_FALSE(consumer.pull().gap);
  consumer.cursor = old;
  CHECK(consumer.pull().gap);
}

TEST_CASE("a position inside a range does not release the version log of the whole range") {
  FeedWorld w;
  FeedConsumer consumer(w, "backup");
  consumer.catch_up();
  w.commit(put(w.bucket, "z", "1"));
  consumer.pull();
  consumer.cursor.mutable_spans(0)->set_start("m");
  consumer.release();
  CHECK(w.rows(Table::other, keys::all_version_logs()) == 1);
}

TEST_CASE("a version that becomes current again behind a scan is not missed") {
  FeedWorld w;
  w.commit(under(VERSIONING_ENABLED, put(w.bucket, "k", "old")));
  const Version newer = w.commit(under(VERSIONING_ENABLED, put(w.bucket, "k", "new"))).version();
  FeedConsumer consumer(w, "backup");
  REQUIRE_FALSE(consumer.pull(1).scan_ended);
  Command command = remove(w.bucket, "k");
  command.mutable_delete_object()->set_version_id(newer.version_id());
  w.commit(command);
  consumer.catch_up();
  CHECK(consumer.known == w.stored());
}

TEST_CASE("a follower that lags too long loses its holds and scans again, and one that is idle does not") {
  FeedWorld w;
  FeedConsumer lagging(w, "lagging"), idle(w, "idle");
  lagging.catch_up();
  idle.catch_up();
  for (const char* content : {"one", "two"}) w.commit(put(w.bucket, "k", content));
  idle.catch_up();
  idle.release();
  CHECK(w.rows(Table::manifests) == 2);
  w.world.run_for(std::chrono::hours(1));
  w.trim(w.world.clock().wall());
  CHECK(w.rows(Table::manifests) == 1);
  CHECK(idle.pull().caught_up);
  CHECK(lagging.pull().gap);
  CHECK(lagging.known == w.stored());
}

TEST_CASE("the changes of a deleted bucket stay readable, and a destruction drops their holds") {
  FeedWorld w;
  FeedConsumer consumer(w, "backup");
  consumer.catch_up();
  for (int i = 0; i < 1100; ++i) w.groups.at(0).apply(put(w.bucket, "k", std::to_string(i)));
  w.commit(remove(w.bucket, "k"));
  REQUIRE(w.commit(delete_bucket("followed")).outcome() == APPLIED);
  w.trim(1);
  CHECK(w.rows(Table::manifests) == 1100);
  w.world.run(gateway::upkeep::drop_holds(Context(), w.gateway.metadata(), w.bucket)).value();
  CHECK(w.rows(Table::manifests) == 0);
  consumer.catch_up();
  CHECK(consumer.unheld == 1100);
  consumer.release();
  CHECK(w.rows(Table::other, keys::all_version_logs()) == 0);
}

TEST_CASE("releasing the first of two applications of one PUT does not collect its blocks") {
  FeedWorld w;
  FeedConsumer consumer(w, "backup");
  consumer.catch_up();
  for (int i = 0; i < 2; ++i) w.groups.at(0).apply(put_blocks(w.bucket, "k", "block", 1000));
  consumer.stop();
  CHECK(w.rows(Table::other, keys::all_doomed()) == 0);
  check_references(w.groups.at(0).store());
}

TEST_CASE("a cursor has passed a version once the version was delivered") {
  FeedWorld w;
  FeedConsumer consumer(w, "replica");
  const std::uint64_t scanned = w.commit(put(w.bucket, "a", "1")).version().sequence();
  CHECK_FALSE(has_passed(consumer.cursor, "a", scanned));
  consumer.catch_up();
  w.groups.split(w.bucket, "m");
  const std::uint64_t changed = w.commit(put(w.bucket, "z", "2")).version().sequence();
  CHECK(has_passed(consumer.cursor, "a", scanned));
  CHECK_FALSE(has_passed(consumer.cursor, "z", changed));
  consumer.catch_up();
  CHECK(has_passed(consumer.cursor, "z", changed));
}

}  // namespace
}  // namespace gabion::metadata::test
