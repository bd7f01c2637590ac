// Blocks that are replaced by others, of a manifest or of a version that comes into another storage class: what is refused, what
// is doomed under which name, and who goes on unchanged.
#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>

#include "metadata/state/reads.h"
#include "metadata/state/state_machine.h"
#include "tests/unit/metadata/random_commands.h"

namespace gabion::metadata::test {
namespace {

struct ReplaceWorld {
  ReplaceWorld() { apply(create_bucket("b")); }
  CommandResult apply(const Command& command) {
    REQUIRE(validate(command).has_value());
    const auto encoded = machine->apply(machine->applied() + 1, command.SerializeAsString());
    REQUIRE(encoded.has_value());
    REQUIRE(machine->commit().has_value());
    CommandResult result;
    REQUIRE(result.ParseFromString(*encoded));
    return result;
  }
  Manifest at(ManifestId id) const { return reads::manifest(store, id, ReadMode::wait).value(); }
  std::vector<Doomed> doomed() const { return reads::doomed(store, 0, 100).value(); }
  std::vector<ManifestId> confirmed(ManifestId name) {
    Command command;
    command.mutable_confirm_doomed()->add_manifests(name);
    const CommandResult result = apply(command);
    return {result.confirmed().begin(), result.confirmed().end()};
  }
  // 2+2 in place of 4+2.
  Command replacement(ManifestId id, const std::string& block, std::uint32_t length = 1000) const {
    Command command;
    ReplaceBlocks& replace = *command.mutable_replace_blocks();
    replace.set_manifest(id);
    replace.set_contents(at(id).contents());
    replace.mutable_blocks()->set_data_shards(2);
    replace.mutable_blocks()->set_parity_shards(2);
    Block& fresh = *replace.mutable_blocks()->add_blocks();
    fresh.set_id(etag_bytes(block));
    fresh.set_length(length);
    fresh.set_sealed_as(at(id).blocks(0).id());
    return command;
  }

  // The version, or the parts of it that are this long, in another class.
  static Command transition(const std::string& key, const Version& version, const std::string& block, std::uint64_t offset,
                            std::uint32_t length, const std::string& storage_class = "STANDARD_IA") {
    Command command;
    command.mutable_origin()->set_cause(CAUSE_TRANSITION);
    TransitionVersion& transition = *command.mutable_transition_version();
    transition.set_bucket(1);
    transition.set_key(key);
    transition.set_version_id(version.version_id());
    transition.set_sequence(version.sequence());
    transition.set_manifest(version.manifest());
    transition.set_storage_class(storage_class);
    transition.set_offset(offset);
    if (length == 0) return command;
    *transition.mutable_bytes() = block_manifest(block, length);
    transition.mutable_bytes()->set_storage_class(storage_class);
    return command;
  }
  Version current(const std::string& key) const {
    return reads::object(state(), 1, key, Metadata::With::version, ReadMode::wait).value().version;
  }
  reads::State state() const { return {store, kEverything}; }

  MemoryKv store{std::make_shared<MemoryImage>()};
  std::unique_ptr<StateMachine> machine = StateMachine::load(store).value();
};

using Ids = std::vector<ManifestId>;

}  // namespace

TEST_CASE("replaced blocks are doomed under the name of their contents, and the manifest keeps everything else") {
  ReplaceWorld w;
  const Version version = w.apply(put_blocks(1, "k", "old", 1000)).version();
  const ManifestId id = version.manifest();
  const Manifest before = w.at(id);
  Command replace = w.replacement(id, "new");
  replace.mutable_replace_blocks()->add_intents()->set_block(etag_bytes("new"));
  replace.mutable_replace_blocks()->mutable_intents(0)->add_shards(3);
  CHECK(w.apply(replace).outcome() == APPLIED);
  const Manifest after = w.at(id);
  CHECK(after.size() == before.size());
  CHECK(after.wrapped_key() == before.wrapped_key());
  CHECK(after.data_shards() == 2);
  CHECK(after.blocks(0).id() == etag_bytes("new"));
  CHECK(after.blocks(0).sealed_as() == etag_bytes("old"));
  CHECK(after.contents() != 0);
  CHECK(reads::repairs(w.store, "", 10)->front().manifest() == id);
  REQUIRE(w.doomed().size() == 1);
  CHECK(w.doomed()[0].manifest() == id);
  CHECK(w.doomed()[0].data_shards() == before.data_shards());
  CHECK(w.doomed()[0].blocks(0).id() == etag_bytes("old"));
  // The manifest lives, its first contents do not: another group may still have those.
  CHECK(reads::live_manifests(w.store, {id, after.contents()}).value() == Ids{after.contents()});
  CHECK(w.confirmed(id) == Ids{id});
  check_references(w.store);
}

TEST_CASE("the contents that came in their place are doomed with the manifest, or by the next replacement") {
  ReplaceWorld w;
  const ManifestId id = w.apply(put_blocks(1, "k", "one", 1000)).version().manifest();
  w.apply(w.replacement(id, "two"));
  const ManifestId second = w.at(id).contents();
  w.apply(w.replacement(id, "three"));
  const ManifestId third = w.at(id).contents();
  CHECK(w.confirmed(second) == Ids{second});
  CHECK(w.confirmed(third).empty());
  w.apply(remove(1, "k"));
  const auto doomed = w.doomed();
  REQUIRE(doomed.size() == 3);
  CHECK(doomed[1].manifest() == second);
  CHECK(doomed[1].pinned_as() == id);
  CHECK(doomed[2].manifest() == third);
  CHECK(doomed[2].blocks(0).id() == etag_bytes("three"));
  CHECK(w.confirmed(third) == Ids{third});
  CHECK(reads::live_manifests(w.store, {id, second, third}).value().empty());
  check_references(w.store);
}

TEST_CASE("copies share the new blocks, and an upload's slices go on into them") {
  ReplaceWorld w;
  const Version version = w.apply(put_blocks(1, "k", "old", 1000)).version();
  w.apply(copy(1, "copy", version));
  w.apply(w.replacement(version.manifest(), "new"));
  w.apply(remove(1, "k"));
  CHECK(w.doomed().size() == 1);
  CHECK(w.at(version.manifest()).blocks(0).id() == etag_bytes("new"));
  w.apply(remove(1, "copy"));
  CHECK(w.doomed().size() == 2);
  check_references(w.store);
}

TEST_CASE("what was read before another replacement, or is gone, or has other lengths, replaces nothing") {
  ReplaceWorld w;
  const ManifestId id = w.apply(put_blocks(1, "k", "old", 1000)).version().manifest();
  const Command late = w.replacement(id, "late");
  CHECK(w.apply(w.replacement(id, "short", 999)).outcome() == STALE);
  CHECK(w.apply(w.replacement(id, "new")).outcome() == APPLIED);
  CHECK(w.apply(late).outcome() == STALE);
  CHECK(w.at(id).blocks(0).id() == etag_bytes("new"));
  const Command gone = w.replacement(id, "gone");
  w.apply(remove(1, "k"));
  CHECK(w.apply(gone).outcome() == SOURCE_GONE);
  CHECK(w.doomed().size() == 2);
}

TEST_CASE("blocks that were placed by a ring which has been dropped replace nothing") {
  ReplaceWorld w;
  const ManifestId id = w.apply(put_blocks(1, "k", "old", 1000)).version().manifest();
  Command state;
  state.mutable_set_cluster_state()->mutable_state()->set_ring_epoch(7);
  state.mutable_set_cluster_state()->mutable_state()->add_previous_rings("ring 6");
  const std::uint64_t version = w.machine->applied() + 1;
  w.apply(state);
  state.mutable_set_cluster_state()->mutable_state()->clear_previous_rings();
  state.mutable_set_cluster_state()->set_expected_version(version);
  CHECK(w.apply(state).outcome() == APPLIED);
  Command replace = w.replacement(id, "new");
  replace.mutable_replace_blocks()->mutable_blocks()->set_ring_epoch(6);
  CHECK(w.apply(replace).outcome() == STALE);
  replace.mutable_replace_blocks()->mutable_blocks()->set_ring_epoch(7);
  CHECK(w.apply(replace).outcome() == APPLIED);
}

TEST_CASE("what is lent to another group keeps its blocks until that has ended") {
  ReplaceWorld w;
  const ManifestId id = w.apply(put_blocks(1, "k", "old", 1000)).version().manifest();
  Command lend;
  lend.mutable_lend_manifest()->set_manifest(id);
  lend.mutable_lend_manifest()->set_loan("loan");
  CHECK(w.apply(lend).outcome() == APPLIED);
  CHECK(w.apply(w.replacement(id, "new")).outcome() == STALE);
  CHECK(w.at(id).blocks(0).id() == etag_bytes("old"));
  Command end;
  end.mutable_end_loan()->set_loan("loan");
  w.apply(end);
  CHECK(w.apply(w.replacement(id, "new")).outcome() == APPLIED);
}

TEST_CASE("a version comes into another storage class with other bytes, and stays what it is otherwise") {
  ReplaceWorld w;
  Command first = put_blocks(1, "k", "old", 1000);
  first.set_time_us(5'000'000);
  const Version before = w.apply(first).version();
  w.apply(copy(1, "copy", before));
  Command move = w.transition("k", before, "new", 0, 1000);
  move.set_time_us(9'000'000);
  move.mutable_transition_version()->add_intents()->set_block(etag_bytes("new"));
  move.mutable_transition_version()->mutable_intents(0)->add_shards(3);
  CHECK(w.apply(move).outcome() == APPLIED);
  Version after = w.current("k");
  CHECK(w.at(after.manifest()).blocks(0).id() == etag_bytes("new"));
  CHECK(reads::repairs(w.store, "", 10)->front().manifest() == after.manifest());
  CHECK(after.storage_class() == "STANDARD_IA");
  CHECK(after.class_since_us() == 9'000'000);
  CHECK(w.current("copy").storage_class().empty());
  CHECK(w.at(w.current("copy").manifest()).blocks(0).id() == etag_bytes("old"));
  const auto journal = reads::journal(w.state(), 1, after.sequence(), 10).value().entries;
  CHECK(journal.back().kind() == JOURNAL_CHANGE);
  CHECK(journal.back().storage_class() == "STANDARD_IA");
  after.set_manifest(before.manifest());
  after.clear_storage_class();
  after.clear_class_since_us();
  CHECK(after.SerializeAsString() == before.SerializeAsString());
  check_references(w.store);
  w.apply(remove(1, "copy"));
  REQUIRE(w.doomed().size() == 1);
  CHECK(w.doomed()[0].blocks(0).id() == etag_bytes("old"));
}

TEST_CASE("a version that was overwritten or moved meanwhile takes no bytes, and an empty one needs none") {
  ReplaceWorld w;
  const Version old = w.apply(put_blocks(1, "k", "old", 1000)).version();
  const Version next = w.apply(put_blocks(1, "k", "next", 1000)).version();
  CHECK(w.apply(w.transition("k", old, "late", 0, 1000)).outcome() == STALE);
  CHECK(w.apply(w.transition("k", next, "new", 0, 1000)).outcome() == APPLIED);
  CHECK(w.apply(w.transition("k", next, "again", 0, 1000)).outcome() == STALE);
  CHECK(w.at(w.current("k").manifest()).blocks(0).id() == etag_bytes("new"));
  w.apply(remove(1, "k"));
  CHECK(w.apply(w.transition("k", next, "gone", 0, 1000)).outcome() == NO_SUCH_VERSION);
  const Version empty = w.apply(put(1, "empty", "")).version();
  CHECK(w.apply(w.transition("empty", empty, "", 0, 0)).outcome() == APPLIED);
  CHECK(w.current("empty").storage_class() == "STANDARD_IA");
  check_references(w.store);
}

TEST_CASE("what is too large to move at once comes in pieces, and is in the class with the last one") {
  const bool shared = GENERATE(false, true);
  CAPTURE(shared);
  ReplaceWorld w;
  w.apply(create_upload(1, "k", "u"));
  for (const std::uint32_t number : {1, 2, 3}) w.apply(put_part(1, "k", "u", number, "part" + std::to_string(number), 1000));
  const Version version = w.apply(complete(1, "k", "u", {{1, "part1"}, {2, "part2"}, {3, "part3"}})).version();
  if (shared) w.apply(copy(1, "copy", version));
  CHECK(w.apply(w.transition("k", version, "wrong", 1000, 1000)).outcome() == STALE);  // the first bytes come first
  CHECK(w.apply(w.transition("k", version, "wrong", 0, 1500)).outcome() == STALE);     // parts come whole
  CHECK(w.apply(w.transition("k", version, "new1", 0, 2000)).outcome() == APPLIED);
  Version half = w.current("k");
  CHECK(half.storage_class().empty());
  CHECK(half.manifest() != version.manifest());  // a copy that is under way has wrapped the keys of the old slices
  CHECK(w.at(half.manifest()).coded() == 2000);
  CHECK(w.at(half.manifest()).slices_size() == 2);
  check_references(w.store);
  CHECK(w.apply(w.transition("k", half, "new2", 2000, 1000)).outcome() == APPLIED);
  const Version done = w.current("k");
  CHECK(done.storage_class() == "STANDARD_IA");
  CHECK(w.at(done.manifest()).parts_size() == 3);
  CHECK(w.at(w.at(done.manifest()).slices(1).manifest()).blocks(0).id() == etag_bytes("new2"));
  CHECK(w.doomed().size() == (shared ? 0 : 3));
  if (shared) CHECK(w.at(w.current("copy").manifest()).slices_size() == 3);
  // And from there into the next one, from the beginning.
  CHECK(w.apply(w.transition("k", done, "third", 0, 2000, "GLACIER_IR")).outcome() == APPLIED);
  CHECK(w.at(w.current("k").manifest()).coded() == 2000);
  check_references(w.store);
}

TEST_CASE("references hold whatever is moved between storage classes") {
  const auto seed = GENERATE(1u, 2u, 3u, 4u);
  CAPTURE(seed);
  SeededRng rng(seed);
  RandomCommands commands(rng, seed % 2 == 0);
  ReplaceWorld w;
  ListVersionsRequest request;
  int moved = 0;
  for (int i = 0; i < 1500; ++i) {
    const Command command = commands.next();
    const CommandResult result = w.apply(command);
    commands.note(command, result);
    if (command.has_create_bucket() && result.outcome() == APPLIED) request.bucket = result.bucket().id();
    if (i % 3 != 0) continue;
    const auto page = reads::list_versions(w.state(), request).value();
    if (page.versions.empty()) continue;
    const ListedVersion& listed = page.versions[rng.below(page.versions.size())];
    const auto found =
        reads::version(w.state(), request.bucket, listed.key, listed.version_id, Metadata::With::manifest, ReadMode::wait);
    if (!found || listed.delete_marker) continue;
    const auto& slices = found->manifest.slices();
    std::uint64_t length = listed.size;
    if (slices.size() > 1 && rng.below(2) == 0) length = slices[0].length();
    Command move = w.transition(listed.key, found->version, "moved" + std::to_string(i), 0, static_cast<std::uint32_t>(length),
                                rng.below(2) == 0 ? "STANDARD_IA" : "GLACIER_IR");
    move.mutable_transition_version()->set_bucket(request.bucket);
    if (w.apply(move).outcome() == APPLIED) ++moved;
  }
  CHECK(moved > 50);
  check_references(w.store);
}

}  // namespace gabion::metadata::test
