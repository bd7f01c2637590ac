// The first matching route gets a request, also when a route has to wait before it can decide.
#include "gateway/http/router.h"

#include <catch2/catch_test_macros.hpp>

#include "tests/support/fakes/fake_exchange.h"
#include "tests/unit/http/session_fixture.h"

namespace gabion::test {
namespace {

class NamedRoute final : public Route {
 public:
  NamedRoute(sim::SimWorld& world, std::string name, std::string prefix, Match on_prefix)
      : world_(world), name_(std::move(name)), prefix_(std::move(prefix)), on_prefix_(on_prefix) {}

  Match match(const RequestHead& head) const override { return head.path().starts_with(prefix_) ? on_prefix_ : Match::no; }
  task<bool> decide(const Exchange& exchange) override {
    ++decisions;
    co_await world_.clock().sleep(1s);
    co_return exchange.head().query() == "accept";
  }
  task<void> handle(Exchange& exchange) override { co_await exchange.respond(200, name_); }

  int decisions = 0;

 private:
  sim::SimWorld& world_;
  std::string name_, prefix_;
  Match on_prefix_;
};

}  // namespace

TEST_CASE("the router picks the first route that matches, or the default") {
  sim::SimWorld world{1};
  NamedRoute first(world, "first", "/a/1", Route::Match::yes), waiting(world, "waiting", "/a", Route::Match::undecided),
      last(world, "last", "/a/", Route::Match::yes), fallback(world, "default", "", Route::Match::no);
  Router router(fallback);
  for (Route* route : {&first, &waiting, &last}) router.add(*route);
  const auto served_by = [&](std::string target) {
    FakeExchange exchange(request("GET", std::move(target)));
    world.run(router.handle(exchange));
    return exchange.body();
  };
  CHECK(served_by("/a/1?accept") == "first");
  CHECK(served_by("/b") == "default");
  CHECK(waiting.decisions == 0);
  CHECK(served_by("/a/2?accept") == "waiting");
  CHECK(served_by("/a/2") == "last");
  CHECK(served_by("/a") == "default");
  CHECK(waiting.decisions == 3);
}

}  // namespace gabion::test
