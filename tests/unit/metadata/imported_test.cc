// Imported versions in flat buckets. Those of disks are in tree_test.cc.
#include <algorithm>
#include <string>
#include <vector>

#include "metadata/state/keys.h"
#include "metadata/state/replay_levels.h"
#include "tests/unit/metadata/group_machine.h"
#include "tests/unit/metadata/random_commands.h"

namespace gabion::metadata::test {
namespace {

constexpr WallMicros kImportTime = 1'000'000;

struct ImportWorld {
  ImportWorld() {
    group.apply(raise_level(kLevelImports));
    bucket = group.apply(create_bucket("imports")).bucket().id();
  }

  CommandResult at(WallMicros time, Command command) {
    command.set_time_us(time);
    return group.apply(std::move(command));
  }

  // An empty `content` is a delete marker.
  Command imported(const std::string& content, WallMicros modified) const {
    Command command = put(bucket, "key", content);
    PutObject& op = *command.mutable_put_object();
    op.mutable_imported();
    op.set_versioning(VERSIONING_ENABLED);
    op.mutable_version()->set_modified_us(modified);
    op.mutable_version()->set_delete_marker(content.empty());
    op.mutable_version()->mutable_source()->set_origin("there");
    return command;
  }

  Command original(const std::string& content, std::uint64_t sequence, bool is_null = false) const {
    Command command = imported(content, sequence);
    PutObject& op = *command.mutable_put_object();
    op.mutable_imported()->set_original(true);
    op.mutable_version()->clear_source();
    op.mutable_version()->set_sequence(sequence);
    if (!is_null) op.mutable_version()->set_version_id(keys::version_id(sequence));
    return command;
  }

  // The newest first.
  std::vector<WallMicros> times() const {
    ListVersionsRequest request;
    request.bucket = bucket;
    const VersionPage page = reads::list_versions(group.state(), request).value();
    std::vector<WallMicros> out;
    out.reserve(page.versions.size());
    for (const ListedVersion& version : page.versions) out.push_back(version.modified);
    return out;
  }

  GroupMachine group;
  BucketId bucket = 0;
};

Command only_after(std::uint64_t sequence, Command command) {
  command.mutable_put_object()->mutable_imported()->set_after(sequence);
  return command;
}

}  // namespace

TEST_CASE("imported versions and markers keep their times, and each follows only the one that it names") {
  ImportWorld w;
  const Version first = w.at(kImportTime, only_after(0, w.imported("one", 30))).version();
  CHECK(w.at(kImportTime, only_after(0, w.imported("one", 30))).detail() == "after");
  const Version marker = w.at(kImportTime, only_after(first.sequence(), w.imported("", 20))).version();
  CHECK(w.group.object(w.bucket, "key").error().code == Errc::not_found);
  CHECK(w.at(kImportTime, only_after(0, w.imported("two", 40))).detail() == "after");
  CHECK(w.at(kImportTime, only_after(marker.sequence(), w.imported("two", 40))).version().source().origin() == "there");
  CHECK(w.times() == std::vector<WallMicros>{40, 20, 30});
  check_references(w.group.store());
}

TEST_CASE("an imported version is charged for from its arrival, whatever its time says") {
  for (const WallMicros modified : {WallMicros{5}, 100 * kImportTime}) {
    ImportWorld w;
    Command command = w.imported("four", modified);
    command.mutable_put_object()->set_versioning(VERSIONING_NEVER);
    w.at(kImportTime, command);
    const Version own = w.at(kImportTime + 10, put(w.bucket, "key", "x")).version();
    CHECK(own.modified_us() == kImportTime + 10);
    w.at(kImportTime + 13, remove(w.bucket, "key"));
    CHECK(reads::usage(w.group.store(), {}, 10).value().at(0).classes(0).byte_us_low() == 4 * 10 + 1 * 3);
  }
}

TEST_CASE("only an import stores a source") {
  ImportWorld w;
  Command command = w.imported("one", 5);
  command.mutable_put_object()->set_versioning(VERSIONING_NEVER);
  const Version version = w.at(kImportTime, command).version();
  CHECK_FALSE(w.at(kImportTime, copy(w.bucket, "copy", version)).version().has_source());
  const CommandResult renamed = w.at(kImportTime, rename(w.bucket, "key", "other", version.sequence()));
  CHECK(renamed.version().modified_us() == kImportTime);
  CHECK_FALSE(renamed.version().has_source());
  w.at(kImportTime, command);
  const CommandResult appended = w.at(kImportTime, append(w.bucket, "key", "block", 100, 3));
  CHECK(appended.version().size() == 103);
  CHECK_FALSE(appended.version().has_source());
}

TEST_CASE("original versions keep their ids and their order, in whatever order and however often they come") {
  std::vector<std::uint64_t> sequences = {100, 200, 300, 400};
  do {
    ImportWorld w;
    for (const std::uint64_t sequence : sequences) {
      const Command command = w.original(sequence == 300 ? "" : std::to_string(sequence), sequence, sequence == 200);
      REQUIRE(w.at(kImportTime, command).outcome() == APPLIED);
      REQUIRE(w.at(kImportTime, command).detail() == "loaded");
    }
    REQUIRE(w.times() == std::vector<WallMicros>{400, 300, 200, 100});
    for (const std::string& id : {keys::version_id(100), std::string()}) {
      const auto found = reads::version(w.group.state(), w.bucket, "key", id, Metadata::With::manifest, ReadMode::wait);
      REQUIRE(found.value().manifest.inline_data() == (id.empty() ? "200" : "100"));
    }
    REQUIRE(reads::counts(w.group.state(), {{w.bucket}, {}}, ReadMode::wait).value().counts.front() == BucketCount{1, 3});
    REQUIRE(w.group.totals().objects == 4);
    REQUIRE(w.at(kImportTime, put(w.bucket, "other", "x")).version().sequence() > 400);
    check_references(w.group.store());
  } while (std::ranges::next_permutation(sequences).found);
}

TEST_CASE("an original version does not cover what a client has written since") {
  ImportWorld w;
  Command own = put(w.bucket, "key", "mine");
  own.mutable_put_object()->set_versioning(VERSIONING_ENABLED);
  const Version written = w.at(kImportTime, own).version();
  CHECK(w.at(kImportTime, w.original("old", 500)).detail() == "order");
  CHECK(w.at(kImportTime, w.original("old", written.sequence())).detail() == "order");
  CHECK(w.group.object(w.bucket, "key").value().manifest.inline_data() == "mine");
}

TEST_CASE("an imported upload keeps its time and states its own parts") {
  ImportWorld w;
  Command creation = create_upload(w.bucket, "key", "upload");
  creation.mutable_create_upload()->mutable_upload()->mutable_attributes()->set_modified_us(7);
  w.at(kImportTime, creation);
  w.at(kImportTime, put_part(w.bucket, "key", "upload", 1, "a", 60));
  w.at(kImportTime, put_part(w.bucket, "key", "upload", 2, "b", 40));
  Command completion = complete(w.bucket, "key", "upload", {{1, "a"}, {2, "b"}});
  Imported& imported = *completion.mutable_complete_upload()->mutable_imported();
  imported.set_restates_parts(true);
  imported.add_parts()->set_size(10);
  CHECK(w.at(kImportTime, completion).outcome() == INVALID_PART);
  imported.add_parts()->set_size(85);
  imported.add_parts()->set_size(5);
  imported.set_original(true);
  CHECK(w.at(kImportTime, completion).detail() == "identity");
  imported.clear_original();
  CHECK(w.at(kImportTime, completion).version().modified_us() == 7);
  const Manifest manifest = w.group.object(w.bucket, "key").value().manifest;
  CHECK(manifest.size() == 100);
  CHECK(manifest.parts(1).size() == 85);
  check_references(w.group.store());
}

TEST_CASE("imports need level 1, and must make sense") {
  const ImportWorld w;
  CHECK(level_needed(w.original("one", 5)) == kLevelImports);
  GroupMachine old;
  old.apply(create_bucket("imports"));
  CHECK(old.apply(w.imported("one", 5)).detail() == "level");

  std::vector<Command> wrong(5, w.original("one", 5));
  wrong[0].mutable_put_object()->mutable_version()->set_sequence(6);
  wrong[1] = w.original("one", ~std::uint64_t{0}, true);
  wrong[2].mutable_put_object()->mutable_version()->set_delete_marker(true);
  wrong[3].mutable_put_object()->mutable_manifest()->add_parts()->set_size(2);
  wrong[4].mutable_put_object()->mutable_version()->mutable_source()->set_origin(std::string(3000, 'x'));
  for (const Command& command : wrong) CHECK_FALSE(validate(command).has_value());
}

}  // namespace gabion::metadata::test
