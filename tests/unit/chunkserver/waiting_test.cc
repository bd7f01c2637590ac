// Who waits for a drive: not more than may (invariant O2).
#include <catch2/catch_test_macros.hpp>

#include "tests/support/helpers/code_of.h"
#include "tests/support/sim/sim_drive.h"
#include "tests/unit/chunkserver/shard_store_contract.h"

namespace gabion::chunkserver::test {
namespace {

// Of twenty puts at once.
std::size_t refused_by_queue_of(std::size_t operations) {
  sim::SimWorld world(1);
  DriveOptions options;
  options.queue_operations = operations;
  sim::SimDrive drive(world, options);
  REQUIRE(drive.open().has_value());
  std::vector<task<Result<void>>> puts;
  for (std::uint64_t i = 0; i < 20; ++i) puts.push_back(drive.engine->put({}, key_of(i), {Bytes::copy_of("shard")}));
  std::size_t refused = 0;
  for (const auto& result : world.run(gather(std::move(puts)))) {
    if (gabion::test::code_of(result) == Errc::exhausted) ++refused;
  }
  CHECK(world.run(drive.engine->status({}))->shards == 20 - refused);
  drive.close();
  return refused;
}

}  // namespace

TEST_CASE("the queue of a drive is bounded, and one that is not is noticed") {
  CHECK(refused_by_queue_of(2) > 0);
  CHECK(refused_by_queue_of(SIZE_MAX) == 0);
}

}  // namespace gabion::chunkserver::test
