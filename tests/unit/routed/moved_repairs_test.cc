// An object that moves to another group, by a copy and a delete, still gets its missing shards.
#include "maintenance/missing_shards.h"
#include "maintenance/repair.h"
#include "tests/unit/routed/link_world.h"

namespace gabion::metadata::test {
namespace {

// The object "z" has two blocks, and the first drive has lost its shards.
struct MovingWorld : LinkWorld {
  MovingWorld() {
    upgrade();
    groups.split(bucket, "m");
    trim_all();
    put_parts("z", text_of(kSize), text_of(kSize));
    drives[0]->wipe();
  }
  void check_drive(std::function<bool()> stopping) {
    const DriveId drive = placement.view()->ring->drives()[0].id;
    REQUIRE(world.run(queue_missing_shards(store.core(), {drive}, std::move(stopping))).has_value());
  }
  std::size_t repaired_shards() {
    REQUIRE(world.run(Repairer(store, {}).run_once({})).value());
    return drives[0]->shards().size();
  }
};

}  // namespace

TEST_CASE("a copy to another group takes the pending repairs of its blocks along") {
  MovingWorld w;
  w.check_drive([] { return false; });
  SECTION("as an object") { REQUIRE(w.commit(w.copy_of("z", "a")).outcome() == APPLIED); }
  SECTION("as a part") {
    REQUIRE(w.commit(create_upload(w.bucket, "a", "copy")).outcome() == APPLIED);
    REQUIRE(w.commit(w.part_copy("z", "a", 1, kSize - 10, 20)).outcome() == APPLIED);
  }
  w.erase("z");
  CHECK(w.repaired_shards() == 2);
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

  // The source is gone from the start, and the copy appears when a check like the first has read all its pages.
  w.erase("z");
  int pages = 0;
  w.check_drive([&] { return ++pages < 0; });
  w.check_drive([&] {
    if (--pages == 0) REQUIRE(w.groups.at(kRootGroup).apply(copy).outcome() == APPLIED);
    return false;
  });
  CHECK(w.repaired_shards() == 2);
}

}  // namespace gabion::metadata::test
