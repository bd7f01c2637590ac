#include <boost/asio/io_context.hpp>
#include <catch2/catch_test_macros.hpp>
#include <deque>

#include "common/async.h"
#include "gateway/previews/cache.h"
#include "gateway/previews/slots.h"

namespace gabion::gateway::previews {
namespace {

Preview preview_of(std::size_t bytes) { return {Bytes::copy_of(std::string(bytes, 'x')), "etag"}; }

TEST_CASE("the preview cache evicts what was used least recently, and retries failures") {
  Cache cache(25 * KiB);
  const TimePoint now;
  for (const char* key : {"a", "b", "b"}) cache.put(key, preview_of(10 * KiB), now);
  CHECK(cache.find("a", now));
  cache.put("c", preview_of(10 * KiB), now);
  cache.put("huge", preview_of(25 * KiB), now);
  cache.put("broken", Error(Errc::corrupt, "damaged"), now);
  CHECK(cache.find("broken", now).value().error().message == "damaged");
  for (const char* key : {"a", "c"}) CHECK(cache.find(key, now + Cache::kFailureLifetime));
  for (const char* key : {"b", "huge", "broken"}) CHECK_FALSE(cache.find(key, now + Cache::kFailureLifetime));
}

TEST_CASE("a tenant with many previews waits behind itself, in a bounded queue") {
  asio::io_context context;
  RealClock clock;
  Slots slots(clock, 1);
  std::deque<Slots::Lease> held;
  int rejected = 0;
  const auto request = [&](std::uint32_t tenant) -> task<void> {
    Slots::Lease lease = co_await slots.acquire(tenant);
    rejected += lease ? 0 : 1;
    if (lease) held.push_back(std::move(lease));
  };
  for (std::size_t i = 0; i < Slots::kWaitingPerTenantMax + 2; ++i) start_task(context.get_executor(), request(1), [] {});
  start_task(context.get_executor(), request(2), [] {});
  std::vector<std::uint32_t> served;
  for (context.poll(); !held.empty(); context.poll()) {
    CHECK(held.size() == 1);
    served.push_back(held.front().get_deleter().tenant);
    held.pop_front();
  }
  CHECK(rejected == 1);
  REQUIRE(served.size() == Slots::kWaitingPerTenantMax + 2);
  CHECK(served[1] == 2);
}

}  // namespace
}  // namespace gabion::gateway::previews
