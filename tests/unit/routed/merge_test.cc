// What a merge of ranges carries over, and when it waits.
#include <catch2/generators/catch_generators.hpp>
#include <catch2/generators/catch_generators_range.hpp>
#include <map>
#include <string>

#include "metadata/state/merge.h"
#include "metadata/wrapped_keys.h"
#include "tests/unit/metadata/group_machine.h"
#include "tests/unit/metadata/random_commands.h"
#include "tests/unit/metadata/swift_commands.h"
#include "tests/unit/routed/merging.h"

namespace gabion::metadata::test {
namespace {

// The rows that a split and a merge together must leave as they were.
std::map<std::string, std::string> lasting_rows(const KvStore& store) {
  std::map<std::string, std::string> out;
  for (const Table table : {Table::objects, Table::manifests, Table::other}) {
    const auto rows = store.iterate(table, {});
    for (rows->seek({}); rows->valid(); rows->next()) {
      const char kind = rows->key().front();
      if (table == Table::other && std::string_view("nEquHNTVrCzQoxjPISh").find(kind) == std::string_view::npos) continue;
      out[std::to_string(static_cast<int>(table)).append(rows->key())] = rows->value();
    }
  }
  return out;
}

// The keys from "m" on are in group 1.
struct TwoRanges : RoutedWorld {
  TwoRanges() {
    commit(put(bucket, "a", "left"));
    commit(put(bucket, "x", "right"));
    groups.split(bucket, "m");
  }
  ManifestId share_blocks() {
    Command command = copy(bucket, "y", commit(put_blocks(bucket, "b", "shared", 1000)).version());
    return commit(std::move(command)).version().manifest();
  }

  Merging merging{*this};
  const BucketId bucket = make_bucket("b");
};

TEST_CASE("ranges that are split and merged again have the rows that they had before") {
  const std::uint64_t seed = GENERATE(range(1, 9));
  CAPTURE(seed);
  RoutedWorld w(seed);
  Merging merging(w);
  auto& root = w.groups.at(kRootGroup);
  RandomCommands commands(w.world.rng(), seed % 2 == 0);
  Command create = create_bucket("disk");
  create.mutable_create_bucket()->set_disk(true);
  const BucketId disk = w.commit(create).bucket().id();
  REQUIRE(w.commit(expiring(put(disk, "folder/file", "text"), UINT64_MAX / 2)).outcome() == APPLIED);
  Command remote = put_blocks(w.make_bucket("cold"), "z", "cold", 1000);
  remote.mutable_put_object()->mutable_version()->set_tier(7);
  REQUIRE(w.commit(remote).outcome() == APPLIED);
  for (int round = 0; round < 2; ++round) {
    for (int i = 0; i < 300; ++i) {
      const Command command = commands.next();
      commands.note(command, root.apply(command));
    }
    merging.age_and_merge();
    const auto before = lasting_rows(root.store());
    const auto buckets = w.world.run(root.buckets(Context())).value();
    for (const Bucket& bucket : buckets)
      w.groups.split(bucket.id(), is_disk(bucket.id()) || w.world.rng().below(3) == 0 ? "" : "c");
    REQUIRE(merging.age_and_merge() == 1);
    auto after = lasting_rows(root.store());
    for (const auto& [key, value] : before) {
      CAPTURE(key.substr(0, 2));
      REQUIRE(after[key] == value);
    }
    CHECK(after.size() == before.size());
    check_references(root.store());
  }
}

TEST_CASE("versions, counts and uploads continue after a merge, whatever numbers the two groups gave out") {
  TwoRanges w;
  std::uint64_t newest = 0;
  for (int i = 0; i < 40; ++i) {
    for (const GroupId group : {0, 1}) {
      const std::string key = group == 0 ? "b" : "y", id = std::to_string(i);
      w.commit(create_upload(w.bucket, key, id));
      w.commit(put_part(w.bucket, key, id, 1, key + id, 1000));
    }
    newest = w.commit(under(VERSIONING_ENABLED, put(w.bucket, "x", "12"))).version().sequence();
  }
  const Object read_before = w.get(w.bucket, "x").value();
  REQUIRE(w.merging.age_and_merge() == 1);
  CHECK(w.commit(under(VERSIONING_ENABLED, put(w.bucket, "x", "123"))).version().sequence() > newest);
  for (int i = 0; i < 40; ++i) {
    for (const std::string key : {"b", "y"}) {
      const std::string id = std::to_string(i);
      REQUIRE(w.commit(complete(w.bucket, key, id, {{1, key + id}})).outcome() == APPLIED);
    }
  }
  Metadata& metadata = w.gateway.metadata();
  CHECK(w.world.run(metadata.counts(Context(), {{w.bucket}})).value().counts.at(0) == BucketCount{4, 2007});
  check_references(w.groups.at(kRootGroup).store());
  // A reader finds its manifest. A scan must not take the group for an empty one.
  CHECK(w.world.run(metadata.manifest(Context(), 1, read_before.version.manifest())).has_value());
  CHECK(w.world.run(metadata.manifests(Context(), 1, 0, 10)).error().code == Errc::moved);
  Command late_copy = copy(w.bucket, "c", read_before.version);
  late_copy.mutable_put_object()->mutable_share()->set_group(1);
  CHECK(w.commit(late_copy).outcome() == SOURCE_GONE);
}

TEST_CASE("a manifest that either group shares between buckets is not left under the key of one bucket") {
  TwoRanges w;
  const std::string of_bucket(40, kWrappedForOneBucket), shared(40, kWrappedById);
  Command original = put_blocks(w.bucket, "b", "block", 1000);
  original.mutable_put_object()->mutable_manifest()->set_wrapped_key(of_bucket);
  Command rewrap;
  rewrap.set_group(GENERATE(0, 1));
  RewrapKeys::Key& key = *rewrap.mutable_rewrap_keys()->add_keys();
  key.set_manifest(w.commit(copy(w.bucket, "y", w.commit(original).version())).version().manifest());
  key.set_from(of_bucket);
  key.set_to(shared);
  REQUIRE(w.commit(rewrap).outcome() == APPLIED);
  REQUIRE(w.merging.age_and_merge() == 1);
  CHECK(w.get(w.bucket, "y").value().manifest.wrapped_key() == shared);
}

TEST_CASE("the change feed of a disk keeps its identity in a merge, and loses it in a recovery") {
  TwoRanges w;
  Command create = create_bucket("disk"), skip;
  create.mutable_create_bucket()->set_disk(true);
  skip.mutable_skip_lost_numbers();
  TreeRequest request;
  request.set_bucket(w.commit(create).bucket().id());
  request.set_read(TREE_CHANGES);
  const auto identity = [&] { return w.world.run(w.gateway.metadata().tree(Context(), request)).value().cluster(); };
  const std::string before = identity();
  REQUIRE(w.merging.age_and_merge() == 1);
  CHECK(identity() == before);
  w.commit(skip);
  CHECK(identity() != before);
}

TEST_CASE("a bucket that one of two merged groups has closed stays closed") {
  TwoRanges w;
  const GroupId last = w.groups.split(w.bucket, "y");
  w.commit(put(w.bucket, "n", "opens group 1"));
  const std::uint64_t generation = w.commit(raise_bucket(w.bucket)).bucket().generation();
  REQUIRE(w.groups.at(last).apply(close_bucket(w.bucket, generation, keys::rows_from(w.bucket, "y"))).outcome() == APPLIED);
  w.merging.age();
  w.commit(put(w.bucket, "n", "keeps it from merging"));
  REQUIRE(w.merging.merge() == 2);
  CHECK(w.groups.at(1).apply(put(w.bucket, "z", "late")).outcome() == NO_SUCH_BUCKET);
  CHECK(w.commit(put(w.bucket, "z", "reopens it")).outcome() == APPLIED);
}

TEST_CASE("a merge waits for what it cannot carry over, and both ranges keep serving") {
  TwoRanges w;
  std::vector<Command> remedies;
  SECTION("a recent change, also when it has left the journal") {
    w.merging.age();
    w.commit(put(w.bucket, "y", "new"));
    CHECK(w.merging.merge() == 2);
    w.world.run_for(std::chrono::hours(8 * 24));
    w.merging.trim_journals();
  }
  SECTION("garbage of the source") {
    w.commit(put_blocks(w.bucket, "y", "block", 1000));
    w.commit(remove(w.bucket, "y"));
    w.merging.age();
  }
  SECTION("garbage of the target that the source uses") {
    w.share_blocks();
    w.commit(remove(w.bucket, "b"));
    w.merging.age();
  }
  SECTION("shared blocks that one group has replaced") {
    Command replace;
    replace.mutable_replace_blocks()->set_manifest(w.share_blocks());
    *replace.mutable_replace_blocks()->mutable_blocks() = block_manifest("other", 1000);
    REQUIRE(w.commit(replace).outcome() == APPLIED);
    w.merging.age();
    w.merging.drain();
    remedies = {remove(w.bucket, "b")};
  }
  SECTION("a lease") {
    REQUIRE(w.groups.at(1).apply(lend(w.get(w.bucket, "x")->version.manifest(), "lease")).outcome() == APPLIED);
    w.merging.age();
    remedies.emplace_back(end_loan("lease")).set_group(1);
  }
  SECTION("too many rows") {
    for (std::size_t i = 0; i < apply::kMergedBytesMax / 4000; ++i) {
      w.commit(put(w.bucket, "y" + std::to_string(i), std::string(4000, '.')));
      if (i % 10 == 0) remedies.push_back(remove(w.bucket, "y" + std::to_string(i)));
    }
    w.merging.age();
  }
  CHECK(w.merging.merge() == 2);
  CHECK(w.text(w.bucket, "a") + w.text(w.bucket, "x") == "leftright");
  for (const Command& remedy : remedies) w.commit(remedy);
  CHECK(w.merging.age_and_merge() == 1);
  CHECK(w.text(w.bucket, "a") + w.text(w.bucket, "x") == "leftright");
  check_references(w.groups.at(kRootGroup).store());
}

TEST_CASE("only old and small ranges of a healthy, quiet cluster are merged") {
  TwoRanges w;
  w.merging.age();
  ClusterState state = w.groups.state().state;
  cluster::PlacementFacts facts = w.merging.facts();
  WallMicros now = w.world.clock().wall();
  state.add_jobs()->set_kind(JOB_SCRUB);
  REQUIRE(cluster::merge_candidates(state, facts, now).size() == 1);
  SECTION("young") { now -= cluster::kMergeAgeUs / 10; }
  SECTION("of unknown age") { state.mutable_ranges(1)->clear_since_us(); }
  SECTION("dated in the future") {
    state.mutable_ranges(1)->set_since_us(2 * now);
    CHECK(cluster::date_ranges(state, now));
    CHECK(cluster::merge_candidates(state, facts, now + cluster::kMergeAgeUs).size() == 1);
  }
  SECTION("as large as a split may leave it") { state.mutable_range_policy()->set_split_bytes(4000); }
  SECTION("not measured") { facts.groups[1].clear_bytes(); }
  SECTION("turned off") { state.mutable_range_policy()->set_automatic(false); }
  SECTION("a job scans") { state.add_jobs()->set_kind(JOB_ORPHANS); }
  SECTION("a node is down") { facts.up.erase(NodeId{2}); }
  SECTION("a node is full") { facts.full.insert(NodeId{2}); }
  SECTION("a replica lags") { facts.groups[0].set_committed(5000); }
  SECTION("another merge, which also keeps its groups from splitting") {
    state.mutable_merge()->set_source(1);
    for (const char* key : {"c", "y"}) CHECK(!cluster::begin_split(state, cluster::boundary_at(w.bucket, key)).has_value());
  }
  CHECK(cluster::merge_candidates(state, facts, now).empty());
}

TEST_CASE("a frozen group takes the commands of a recovery, and no maintenance") {
  TwoRanges w;
  w.merging.age();
  Command freeze, skip, fence;
  freeze.mutable_merge_range()->set_step(MergeRange::FREEZE);
  freeze.mutable_merge_range()->set_id(1);
  freeze.mutable_merge_range()->set_idle_since_us(UINT64_MAX);
  skip.mutable_skip_lost_numbers();
  fence.mutable_refuse_copies();
  for (const Command& command : {freeze, raise_level(kNewestLevel), skip}) {
    CHECK(w.groups.at(1).apply(command).outcome() == APPLIED);
  }
  CHECK(w.groups.at(1).apply(fence).outcome() == MOVED);
  CHECK(w.groups.at(1).apply(GroupMachine::split_range(2, keys::rows_from(w.bucket, "y"))).outcome() == MOVED);
}

TEST_CASE("a recovered replica that has missed a split is not taken for the target of a merge") {
  TwoRanges w;
  ClusterState state = w.groups.state().state;
  OwnRange everything;
  everything.set_verdict(OwnRange::ABSORBED);
  CHECK(!cluster::correct_merges(state, 0, everything, 1));
}

TEST_CASE("a replica that has missed a merge is recognized by the end of its range") {
  TwoRanges w;
  const std::string old_end = w.groups.at(kRootGroup).range().to;
  CHECK(!cluster::has_missed_merge(w.groups.state().state, kRootGroup, old_end));
  REQUIRE(w.merging.age_and_merge() == 1);
  CHECK(cluster::has_missed_merge(w.groups.state().state, kRootGroup, old_end));
  CHECK(!cluster::has_missed_merge(w.groups.state().state, kRootGroup, ""));
}

}  // namespace
}  // namespace gabion::metadata::test
