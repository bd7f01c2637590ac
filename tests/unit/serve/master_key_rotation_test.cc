// A change of the master key that is begun twice names a key that the node has kept, however late the first beginning lands.
#include "server/rotation/master_key_rotation.h"

#include <catch2/catch_test_macros.hpp>
#include <optional>

#include "tests/support/fakes/bare_metadata.h"
#include "tests/support/sim/sim.h"

namespace gabion::serve {
namespace {

// Has the record of the master key alone. The first beginning gets no answer, and lands after so many other commands.
struct LateBeginning final : test::BareMetadata {
  task<Result<metadata::CommandResult>> commit(Context, metadata::Command command) override {
    if (!late && change_in(command).step() == MasterKeyChange::LEARN) {
      late = command;
      co_return Error(Errc::unknown_outcome, "no answer");
    }
    if (late && overtaken_by-- == 0) apply(*late);
    co_return apply(command);
  }
  task<Result<VersionedClusterState>> cluster_state(Context) override { co_return VersionedClusterState(); }

  metadata::CommandResult apply(const metadata::Command& command) {
    const bool current = command.change_records().checks(0).revision() == revision;
    metadata::CommandResult result;
    result.set_outcome(current ? metadata::APPLIED : metadata::STALE);
    if (!current) return result;
    change = change_in(command);
    result.set_revision(++revision);
    return result;
  }
  static MasterKeyChange change_in(const metadata::Command& command) {
    MasterKeyChange out;
    REQUIRE(out.ParseFromString(command.change_records().records(0).value()));
    return out;
  }

  int overtaken_by = 0;
  std::optional<metadata::Command> late;
  MasterKeyChange change;
  std::uint64_t revision = 0;
};

task<Result<void>> done_at_once() { co_return Result<void>(); }

TEST_CASE("a beginning whose outcome is not known cannot name a master key that the next beginning has dropped") {
  for (const int overtaken_by : {0, 1, 2}) {
    CAPTURE(overtaken_by);
    sim::SimWorld world(1);
    LateBeginning records;
    records.overtaken_by = overtaken_by;
    const auto place = plain_place([](const char*) -> const char* { return nullptr; });
    const SecretKey first = SecretKey::random(world.rng());
    std::vector<SecretKey> kept;
    MasterKeyRotation::Options options;
    options.keys = first;
    options.place = place.get();
    options.keep = [&kept](std::vector<SecretKey> keys) {
      kept = std::move(keys);
      return done_at_once();
    };
    options.self = [] { return NodeId{1}; };
    options.catch_up = [](Context) { return done_at_once(); };
    options.metadata = &records;
    options.clock = &world.clock();
    options.rng = &world.rng();
    MasterKeyRotation rotation(options);
    boost::json::object begin;
    begin["do"] = "begin";

    REQUIRE_FALSE(world.run(rotation.answer(Context(), begin)).has_value());
    REQUIRE(records.late.has_value());
    CHECK(world.run(rotation.answer(Context(), begin)).has_value() == (overtaken_by != 0));
    CHECK(records.apply(*records.late).outcome() == metadata::STALE);

    CHECK(records.change.step() == MasterKeyChange::LEARN);
    REQUIRE(kept.size() == 2);
    CHECK(fingerprint(kept[0]) == fingerprint(first));
    CHECK(fingerprint(kept[1]) == records.change.next());
    CHECK(names_of(options.keys.all()) == names_of(kept));
  }
}

}  // namespace
}  // namespace gabion::serve
