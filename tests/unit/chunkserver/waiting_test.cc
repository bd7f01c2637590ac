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

task<Result<Bytes>> slow_read(Clock& clock, std::string& ended, char name, int seconds) {
  co_await clock.sleep(std::chrono::seconds(seconds));
  ended += name;
  co_return Error(Errc::not_found, "no such shard");
}

}  // namespace

TEST_CASE("a read waits for the earlier ones of its request, also if they fail, and for no others") {
  sim::SimWorld world(1);
  ReadOrder order;
  std::string ended;
  std::vector<task<Result<Bytes>>> reads;
  reads.push_back(order.run(1, slow_read(world.clock(), ended, 'a', 4)));
  reads.push_back(order.run(1, slow_read(world.clock(), ended, 'b', 2)));
  reads.push_back(order.run(1, slow_read(world.clock(), ended, 'c', 1)));
  reads.push_back(order.run(2, slow_read(world.clock(), ended, 'x', 3)));
  CHECK(world.run(gather(std::move(reads))).size() == 4);
  CHECK(ended == "xabc");
}

TEST_CASE("the queue of a drive is bounded, and one that is not is noticed") {
  CHECK(refused_by_queue_of(2) > 0);
  CHECK(refused_by_queue_of(SIZE_MAX) == 0);
}

}  // namespace gabion::chunkserver::test
