// The feature level, and the binding of rows that level 1 switches on.
#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>

#include "metadata/state/bound_rows.h"
#include "tests/unit/metadata/group_machine.h"

namespace gabion::metadata::test {
namespace {

// As it is in the files, with its binding.
std::string raw_row(GroupMachine& group, Table table, const std::string& key) {
  return group.copy()->tables[static_cast<std::size_t>(table)]->at(key);
}

// What the release with the wrong read did: the row of one key comes back for another.
void misdirect(GroupMachine& group, Table table, const std::string& from, const std::string& to) {
  Changes changes;
  changes[static_cast<std::size_t>(table)][to] = raw_row(group, table, from);
  REQUIRE(group.store().write(changes).has_value());
}

std::uint64_t totals_format(GroupMachine& group) {
  return load_le<std::uint64_t>(raw_row(group, Table::other, keys::totals()).data());
}

}  // namespace

TEST_CASE("at level 0 only the formats of the first release are written, and they stay readable at level 1") {
  GroupMachine group;
  const BucketId bucket = group.apply(create_bucket("photos")).bucket().id();
  group.apply(put(bucket, "old", "old bytes"));
  CHECK(totals_format(group) == 7);
  CHECK(Version().ParseFromString(raw_row(group, Table::objects, keys::object_row(bucket, "old"))));

  group.apply(raise_level(1));
  group.apply(put(bucket, "new", "new bytes"));
  group.open();
  CHECK(totals_format(group) == 8);
  CHECK_FALSE(Version().ParseFromString(raw_row(group, Table::objects, keys::object_row(bucket, "new"))));
  CHECK(group.object(bucket, "old")->manifest.inline_data() == "old bytes");
  CHECK(group.object(bucket, "new")->manifest.inline_data() == "new bytes");
}

TEST_CASE("the level never goes down, and a group that is split off inherits it") {
  GroupMachine group;
  const BucketId bucket = group.apply(create_bucket("photos")).bucket().id();
  group.apply(raise_level(1));
  group.apply(raise_level(0));
  CHECK(group.totals().level == 1);
  CHECK(group.split(1, keys::rows_from(bucket, "m")).totals().level == 1);
}

TEST_CASE("the cluster state cannot announce a level that group 0 does not have") {
  GroupMachine group;
  Command announce;
  announce.mutable_set_cluster_state()->mutable_state()->set_level(1);
  CHECK(group.outcome(announce) == STALE);
  group.apply(raise_level(1));
  CHECK(group.outcome(announce) == APPLIED);
}

TEST_CASE("a command of a newer program stops the state machine and is told apart from damage") {
  const std::string unknown_operation("\xfa\x7f\x00", 3);  // field 2047, an empty message
  GroupMachine group;
  const std::string command = GENERATE_COPY(raise_level(kNewestLevel + 1).SerializeAsString(), unknown_operation);
  const auto applied = group.machine().apply(1, command);
  REQUIRE_FALSE(applied.has_value());
  CHECK(applied.error().message.find("newer version") != std::string::npos);
  CHECK(group.machine().met_newer_command());

  GroupMachine damaged;
  CHECK_FALSE(damaged.machine().apply(1, "\xff").has_value());
  CHECK_FALSE(damaged.machine().met_newer_command());
}

TEST_CASE("a state of a newer level is not opened") {
  Totals totals;
  totals.level = kNewestLevel + 1;
  CHECK(decode_totals(encode_totals(totals)).error().code == Errc::invalid);
}

TEST_CASE("the row of another key is never served, listed or copied, and raises the alarm") {
  GroupMachine group;
  group.apply(raise_level(1));
  const BucketId bucket = group.apply(create_bucket("photos")).bucket().id();
  const Version mine = group.apply(put(bucket, "mine", "same size")).version();
  const Version theirs = group.apply(put(bucket, "theirs", "SAME SIZE")).version();
  const std::uint64_t alarms = foreign_rows().value();

  SECTION("a version") {
    misdirect(group, Table::objects, keys::object_row(bucket, "theirs"), keys::object_row(bucket, "mine"));
    ListRequest request;
    request.bucket = bucket;
    CHECK(reads::list_objects(group.state(), request).error().code == Errc::corrupt);
  }
  SECTION("a manifest") {
    misdirect(group, Table::manifests, keys::manifest(theirs.manifest()), keys::manifest(mine.manifest()));
    Command rewrap;
    rewrap.mutable_rewrap_keys()->add_keys()->set_manifest(mine.manifest());
    const Command command = GENERATE_COPY(copy(bucket, "copy", mine), rewrap);
    CHECK(group.machine().apply(group.machine().applied() + 1, command.SerializeAsString()).error().code == Errc::corrupt);
  }
  CHECK(group.object(bucket, "mine").error().code == Errc::corrupt);
  const auto cached = reads::object(group.state(), bucket, "mine", Metadata::With::manifest, ReadMode::cached_only);
  CHECK(cached.error().code == Errc::would_block);
  CHECK(foreign_rows().value() == alarms + 3);
  CHECK(group.object(bucket, "theirs").has_value());
}

TEST_CASE("rows without a binding are checked by their content") {
  GroupMachine group;
  const BucketId bucket = group.apply(create_bucket("mine")).bucket().id();
  group.apply(create_bucket("theirs"));
  const Version mine = group.apply(put(bucket, "mine", "short")).version();
  const Version theirs = group.apply(put(bucket, "theirs", "a little longer")).version();
  misdirect(group, Table::other, keys::bucket_by_name("theirs"), keys::bucket_by_name("mine"));
  misdirect(group, Table::manifests, keys::manifest(theirs.manifest()), keys::manifest(mine.manifest()));
  const std::uint64_t alarms = foreign_rows().value();
  CHECK_FALSE(reads::bucket(group.state(), "mine", ReadMode::wait).has_value());
  CHECK_FALSE(group.object(bucket, "mine").has_value());
  CHECK_FALSE(reads::version(group.state(), bucket, "mine", "", Metadata::With::manifest, ReadMode::wait).has_value());
  CHECK(foreign_rows().value() == alarms + 3);
}

}  // namespace gabion::metadata::test
