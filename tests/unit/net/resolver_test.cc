// Host names with a name server that is silent about one of them.
#include "common/net/resolver.h"

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <catch2/catch_test_macros.hpp>
#include <memory>
#include <optional>

#include "common/async.h"

namespace gabion::net {
namespace {

Result<Addresses> resolve_within(Resolver& resolver, const std::string& host, Duration limit) {
  RealClock clock;
  asio::io_context io(1);
  std::optional<Result<Addresses>> result;
  start_task(io.get_executor(), resolver.resolve(host, clock, clock.now() + limit),
             [&](Result<Addresses> found) { result.emplace(std::move(found)); });
  io.run();
  return result.value_or(Error(Errc::cancelled, "the task has not ended"));
}

TEST_CASE("a lookup that hangs ends at its deadline, and delays no other host") {
  const Addresses loopback{asio::ip::address_v4::loopback()};
  const Duration ample = std::chrono::minutes(1);
  std::promise<void> release;
  const auto lookups = std::make_shared<std::atomic<int>>(0);
  Resolver resolver([loopback, lookups, released = release.get_future().share()](const std::string& host) {
    ++*lookups;
    if (host == "silent.test") released.wait();
    return Result<Addresses>(loopback);
  });
  for (int attempt = 0; attempt < 3; ++attempt) {
    CHECK(resolve_within(resolver, "silent.test", std::chrono::milliseconds(5)).error().code == Errc::unavailable);
  }
  CHECK(resolve_within(resolver, "other.test", ample).value() == loopback);
  CHECK(resolve_within(resolver, "127.0.0.1", ample).value() == loopback);
  CHECK(*lookups <= 2);
  release.set_value();
  CHECK(resolve_within(resolver, "silent.test", ample).value() == loopback);

  const int before = *lookups;
  CHECK(resolve_within(resolver, "other.test", ample).has_value());
  CHECK(*lookups == before + 1);  // no answer is cached
}

}  // namespace
}  // namespace gabion::net
