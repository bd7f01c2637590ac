// After any sequence of commands the stored counts are those that a full scan finds.
#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators_range.hpp>

#include "metadata/state/apply.h"
#include "metadata/state/reads.h"
#include "metadata/state/state_machine.h"
#include "tests/unit/metadata/group_machine.h"
#include "tests/unit/metadata/random_commands.h"

namespace gabion::metadata::test {

TEST_CASE("reference counts, totals and manifests agree with a full scan after random commands") {
  const std::uint32_t seed = GENERATE(Catch::Generators::range(1u, 21u));
  CAPTURE(seed);
  SeededRng rng(seed);
  MemoryKv store(std::make_shared<MemoryImage>());
  const auto machine = StateMachine::load(store).value();
  RandomCommands commands(rng);
  for (std::uint64_t index = 1; index <= 1500; ++index) {
    const Command command = commands.next();
    REQUIRE(validate(command).has_value());
    const auto encoded = machine->apply(index, command.SerializeAsString());
    REQUIRE(encoded.has_value());
    CommandResult result;
    REQUIRE(result.ParseFromString(*encoded));
    commands.note(command, result);
    if (rng.below(5) == 0) REQUIRE(machine->commit().has_value());
  }
  REQUIRE(machine->commit().has_value());
  check_references(store);
}

TEST_CASE("the same log gives the same state byte for byte, however it is cut into rounds") {
  SeededRng rng(77);
  MemoryKv first(std::make_shared<MemoryImage>());
  MemoryKv second(std::make_shared<MemoryImage>());
  const auto one = StateMachine::load(first).value();
  const auto two = StateMachine::load(second).value();
  RandomCommands commands(rng);
  for (std::uint64_t index = 1; index <= 1500; ++index) {
    const Command command = commands.next();
    const std::string encoded = command.SerializeAsString();
    const auto a = one->apply(index, encoded);
    const auto b = two->apply(index, encoded);
    REQUIRE(a.has_value());
    REQUIRE(*a == *b);
    CommandResult result;
    REQUIRE(result.ParseFromString(*a));
    commands.note(command, result);
    if (index % 3 == 0) REQUIRE(one->commit().has_value());
    if (index % 64 == 0) REQUIRE(two->commit().has_value());
  }
  REQUIRE(one->commit().has_value());
  REQUIRE(two->commit().has_value());
  CHECK(first.dump() == second.dump());
}

TEST_CASE("blocks of a manifest that is replaced by one with the same blocks are not collected") {
  MemoryKv store(std::make_shared<MemoryImage>());
  const auto machine = StateMachine::load(store).value();
  const auto apply = [&](const Command& command) {
    REQUIRE(machine->apply(machine->applied() + 1, command.SerializeAsString()).has_value());
    REQUIRE(machine->commit().has_value());
  };
  apply(create_bucket("b"));
  const auto doomed = [&store] { return count_rows(store, Table::other, keys::all_doomed()); };
  Command same = put_blocks(1, "k", "block", 100);
  same.mutable_put_object()->add_intents()->set_block(etag_bytes("block"));
  same.mutable_put_object()->mutable_intents(0)->add_shards(1);
  apply(same);
  apply(same);
  CHECK(doomed() == 0);
  check_references(store);
  const auto repairs = reads::repairs(store, "", 10);
  REQUIRE(repairs->size() == 1);
  CHECK(repairs->front().manifest() == 3);
  apply(put_blocks(1, "k", "other", 100));
  CHECK(doomed() == 1);
  apply(create_upload(1, "k", "id"));
  apply(put_part(1, "k", "id", 1, "part", 100));
  apply(put_part(1, "k", "id", 1, "part", 100));
  CHECK(doomed() == 1);
}

// Keeps one block for so many places of an object; the command that would commit it.
static Command keep_pieces(GroupMachine& group, const std::string& key, std::uint32_t places) {
  Command keep;
  KeepBlock& block = *keep.mutable_keep_block();
  block.set_bucket(1);
  block.set_key(key);
  block.set_write(etag_bytes(key));
  block.set_fingerprint(std::string(32, key[0]));
  block.set_domain("tenant");
  block.set_length(100);
  CHECK(group.apply(keep).manifest() == 0);
  *block.mutable_manifest() = block_manifest(key, 100);
  Command object = put(1, key, "");
  Manifest& whole = *object.mutable_put_object()->mutable_manifest();
  whole.set_write(block.write());
  whole.set_size(100 * places);
  for (std::uint32_t place = 0; place < places; ++place) {
    block.set_place(place);
    const CommandResult kept = group.apply(keep);
    CHECK(kept.known() == (place != 0));
    CHECK(group.apply(keep).SerializeAsString() == kept.SerializeAsString());  // it came twice
    whole.add_slices()->set_manifest(kept.manifest());
    whole.mutable_slices(static_cast<int>(place))->set_length(100);
    block.clear_manifest();  // from now on it is there
  }
  return object;
}

TEST_CASE("an object of thousands of slices gives them back a thousand at a time") {
  constexpr std::uint32_t kPlaces = 2500;
  GroupMachine group;
  group.apply(create_bucket("b"));
  const Command object = keep_pieces(group, "k", kPlaces);
  CHECK(group.outcome(object) == APPLIED);
  CHECK(group.outcome(object) == STALE);  // nothing is kept any more
  check_references(group.store());
  group.apply(remove(1, "k"));
  CHECK(reads::statistics(group.store(), ReadMode::wait)->slices_pending == 3);
  Command drop;
  drop.mutable_drop_slices();
  for (const bool more : {true, true, false}) {
    check_references(group.store());
    CHECK(group.apply(drop).more() == more);
  }
  CHECK(reads::doomed(group.store(), 0, 10)->size() == 1);
  check_references(group.store());
}

TEST_CASE("many objects that are deleted at once give back a thousand slices in all") {
  constexpr std::uint32_t kPlaces = 400;
  GroupMachine group;
  group.apply(create_bucket("b"));
  Command removal;
  for (const char* key : {"a", "b", "c", "d"}) {
    REQUIRE(group.outcome(keep_pieces(group, key, kPlaces)) == APPLIED);
    *removal.mutable_delete_objects()->add_objects() = remove(1, key).delete_object();
  }
  group.apply(removal);
  CHECK(reads::statistics(group.store(), ReadMode::wait)->slices_pending == 2);
  check_references(group.store());
}

}  // namespace gabion::metadata::test
