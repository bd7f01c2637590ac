// A gateway stands still between wrapping a data key and committing it, while the key is rotated: whenever it goes on, its write
// is refused or can be read.
#include <catch2/catch_test_macros.hpp>

#include "common/log.h"
#include "maintenance/keys/rewrap.h"
#include "tests/support/fakes/memory_metadata.h"
#include "tests/support/fakes/newest_level.h"
#include "tests/support/sim/sim.h"
#include "tests/unit/metadata/group_machine.h"

namespace gabion::test {
namespace {

using namespace gateway::data;  // NOLINT: the subject of every line here

// Group 0, and after divide() group 1, which has the keys of bucket 1 from m on.
struct DividingMetadata : MemoryMetadata {
  explicit DividingMetadata(Clock& clock) : MemoryMetadata(clock) {
    on_split = [this, &clock](const metadata::SplitRange&, std::shared_ptr<metadata::MemoryImage> image) {
      child = std::make_unique<MemoryMetadata>(clock, std::move(image));
    };
  }
  void divide() {
    apply(metadata::test::GroupMachine::split_range(1, metadata::keys::rows_from(1, "m")));
    child->apply(metadata::test::open_bucket(1, 99));
  }
  MemoryMetadata& last() { return child ? *child : *this; }

  task<Result<metadata::CommandResult>> commit(Context ctx, metadata::Command command) override {
    if (command.group() != 0) return child->commit(ctx, std::move(command));
    return MemoryMetadata::commit(ctx, std::move(command));
  }
  task<Result<std::vector<ListedManifest>>> manifests(Context ctx, metadata::GroupId group, metadata::ManifestId after,
                                                      std::size_t limit) override {
    if (group != 0) return child->manifests(ctx, group, after, limit);
    return MemoryMetadata::manifests(ctx, group, after, limit);
  }
  task<Result<std::vector<metadata::GroupId>>> groups(Context) override {
    std::vector<metadata::GroupId> all(1, 0);
    if (child) all.push_back(1);
    co_return all;
  }

  std::unique_ptr<MemoryMetadata> child;
};

struct FrozenWorld {
  FrozenWorld() {
    log::set_level(log::Level::error);
    groups.apply(metadata::test::create_bucket("b"));  // first, so that its id is 1
    raise_to_newest_level(groups);
    frozen = write();
    REQUIRE(world.run(keys.rotate(Context(), keys.known()->named("acme")->id)).has_value());
  }
  ~FrozenWorld() { world.run(rewrapper.stop()); }

  metadata::Command write() {
    metadata::Command command = metadata::test::put_blocks(1, "x", "block", 1000);
    const auto made = world.run(keys.new_data_key(Context(), "acme#1"));
    command.mutable_put_object()->mutable_manifest()->set_wrapped_key(made.value().wrapped);
    return command;
  }
  void before_fence(std::function<void()> run) {
    groups.before_commit([](const metadata::Command& command) { return command.has_fence_keys(); }, std::move(run));
  }
  void finish_rotation() {
    rewrapper.start(world.executor());
    world.run_for(std::chrono::seconds(30));
    REQUIRE(!keys.known()->named("acme#1")->versions.contains(1));
  }
  bool readable() {
    const auto found = world.run(groups.last().object(Context(), 1, "x", metadata::Metadata::With::manifest));
    return found && world.run(keys.open_data_key(Context(), found->manifest.wrapped_key(), KeyStore::Use::clients)).has_value();
  }

  sim::SimWorld world{3};
  DividingMetadata groups{world.clock()};
  KeyStore keys{SecretKey::random(world.rng()), groups, world.clock(), world.rng()};
  Rewrapper rewrapper{groups, keys, world.clock(), {}};
  metadata::Command frozen;
};

}  // namespace

TEST_CASE("a writer that was frozen until its version went is refused, and succeeds when it tries again") {
  FrozenWorld w;
  SECTION("by the one group") { w.finish_rotation(); }
  SECTION("by a group that was split off while the fence was on its way") {
    w.before_fence([&w] { w.groups.divide(); });
    w.finish_rotation();
    REQUIRE(w.groups.child != nullptr);
  }
  SECTION("by a group that was split off later") {
    w.finish_rotation();
    w.groups.divide();
  }
  SECTION("by a group that could not be told at first") {
    w.groups.divide();
    w.groups.child->fail_next_commit(Error(Errc::unavailable, "no leader"));
    w.finish_rotation();
  }
  CHECK(w.groups.last().apply(w.frozen).outcome() == metadata::STALE);
  CHECK(w.groups.last().apply(w.write()).outcome() == metadata::APPLIED);
  CHECK(w.readable());
}

TEST_CASE("what a frozen writer commits just before the fence is wrapped anew") {
  FrozenWorld w;
  w.before_fence([&w] {
    w.groups.divide();
    CHECK(w.groups.last().apply(w.frozen).outcome() == metadata::APPLIED);
  });
  w.finish_rotation();
  CHECK(w.readable());
}

}  // namespace gabion::test
