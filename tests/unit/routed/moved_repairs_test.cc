// An object that moves to another group, by a copy and a delete, still gets its missing shards.
#include <catch2/generators/catch_generators.hpp>

#include "maintenance/repair/missing_shards.h"
#include "maintenance/repair/repair.h"
#include "tests/unit/routed/link_world.h"

namespace gabion::metadata::test {
namespace {

// The object "z" has two blocks, and the first drive has lost its shards.
struct MovingWorld : LinkWorld {
  MovingWorld() {
    groups.split(bucket, "m");
    trim_all();
    put_parts("z", text_of(kSize), text_of(kSize));
    drives[0]->wipe();
  }
  task<Result<std::uint64_t>> queue_repairs() {
    return queue_missing_shards(store.core(), {placement.view()->ring->drives()[0].id}, [] { return false; });
  }
  void check_drive() { REQUIRE(world.run(queue_repairs()).has_value()); }
  std::size_t repaired_shards() {
    REQUIRE(world.run(Repairer(store, {}).run_once({})).value());
    return drives[0]->shards().size();
  }
};

}  // namespace

TEST_CASE("a copy to another group takes the pending repairs of its blocks along") {
  MovingWorld w;
  w.check_drive();
  // The source's group stops answering, so only the copy's own command can bring the repairs.
  const GroupId lender = w.groups.all().back();
  w.groups.before_commit = [&](Command command) -> task<void> {
    if (command.has_put_object() || command.has_put_part()) w.groups.unreachable.insert(lender);
    co_return;
  };
  SECTION("as an object") { REQUIRE(w.commit(w.copy_of("z", "a")).outcome() == APPLIED); }
  SECTION("as a part") {
    REQUIRE(w.commit(create_upload(w.bucket, "a", "copy")).outcome() == APPLIED);
    REQUIRE(w.commit(w.part_copy("z", "a", 1, kSize - 10, 20)).outcome() == APPLIED);
  }
  REQUIRE(w.groups.unreachable.erase(lender) == 1);
  CHECK(w.world.run(w.gateway.metadata().repairs({}, kRootGroup, {}, 10))->size() == 2);
  w.erase("z");
  CHECK(w.repaired_shards() == 2);
}

TEST_CASE("a repair that is recorded during a copy reaches the copy's group") {
  MovingWorld w;
  const bool is_part = GENERATE(false, true);
  if (is_part) REQUIRE(w.commit(create_upload(w.bucket, "a", "copy")).outcome() == APPLIED);
  const Command copy = is_part ? w.part_copy("z", "a", 1, kSize - 10, 20) : w.copy_of("z", "a");
  bool has_crossed = false;
  SECTION("while the copy's command is on its way") {
    w.groups.before_commit = [&](Command command) -> task<void> {
      if (!command.has_put_object() && !command.has_put_part()) co_return;
      has_crossed = (co_await w.queue_repairs()).has_value();
    };
    REQUIRE(w.commit(copy).outcome() == APPLIED);
  }
  SECTION("when the whole copy falls between the commands to the two groups") {
    w.groups.before_commit = [&](Command command) -> task<void> {
      if (!command.has_add_repairs() || command.group() == kRootGroup || has_crossed) co_return;
      has_crossed = (co_await w.gateway.metadata().commit({}, copy)).has_value();
    };
    w.check_drive();
  }
  REQUIRE(has_crossed);
  w.erase("z");
  CHECK(w.repaired_shards() == 2);
}

TEST_CASE("a copy finds its pending repairs among many others") {
  MovingWorld w;
  for (int i = 0; i < 300; ++i) w.put_bytes("y" + std::to_string(i), std::string(20'000, 'y'));
  w.drives[0]->wipe();
  w.check_drive();
  const auto pending = [&](GroupId group) { return w.world.run(w.gateway.metadata().repairs({}, group, {}, 1000))->size(); };
  REQUIRE(pending(w.groups.all().back()) > 100);
  REQUIRE(w.commit(w.copy_of("z", "a")).outcome() == APPLIED);
  CHECK(pending(kRootGroup) == 2);
}

TEST_CASE("a full store keeps the GC entries of a moved object for the check of a drive, until the object is deleted") {
  MovingWorld w;
  Collector full(w.store, {.is_full = [] { return true; }});
  const auto collect_soon = [&] {
    for (int pass = 0; pass < 3; ++pass) {
      w.world.run_for(std::chrono::seconds(11));
      REQUIRE(w.world.run(full.run_once({})).has_value());
    }
  };
  REQUIRE(w.commit(w.copy_of("z", "a")).outcome() == APPLIED);
  w.erase("z");
  collect_soon();
  CHECK(w.queued() == 2);
  w.erase("a");
  collect_soon();
  CHECK(w.shards() == 0);
}

TEST_CASE("the check of a drive finds an object that moves to a group which it has passed") {
  MovingWorld w;
  const Object source = w.get(w.bucket, "z").value();
  Command copy = w.copy_of("z", "a");
  const auto adopt = [&](ManifestId id) {
    AdoptedManifest& adopted = *copy.mutable_put_object()->add_adopted();
    adopted.set_id(id);
    *adopted.mutable_manifest() = w.world.run(w.gateway.metadata().manifest({}, source.group, id)).value();
  };
  for (const Slice& slice : source.manifest.slices()) adopt(slice.manifest());
  adopt(source.version.manifest());

  // The source is gone from the start, and the copy appears when the check has read both groups and turns to their GC queues.
  w.erase("z");
  bool has_moved = false;
  w.groups.before_read = [&](ReadRequest read) -> task<void> {
    if (read.has_doomed() && !std::exchange(has_moved, true)) REQUIRE(w.groups.at(kRootGroup).apply(copy).outcome() == APPLIED);
    co_return;
  };
  w.check_drive();
  CHECK(w.repaired_shards() == 2);
}

}  // namespace gabion::metadata::test
