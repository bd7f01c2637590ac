// How tenants, operators and the data path share the memory for responses.
#include "gateway/http/response_budget.h"

#include <catch2/catch_test_macros.hpp>

#include <deque>

#include "tests/support/sim/sim.h"

namespace gabion::gateway::http {
namespace {

using namespace std::chrono_literals;
using enum ResponseUse;

struct BudgetWorld {
  struct Request {
    explicit Request(ResponseBudget& shared) : account(&shared) {}
    ResponseAccount account;
    ResponseHold hold{&account};
    std::optional<bool> was_granted;
  };

  ~BudgetWorld() {
    requests.clear();
    CHECK(responses == 0);
    world.run(budget.close());
  }

  Request& request(std::string_view tenant) {
    Request& out = requests.emplace_back(budget);
    out.account.set_tenant(tenant);
    return out;
  }
  Request& holding(std::string_view tenant, std::size_t bytes) {
    Request& out = request(tenant);
    REQUIRE(out.hold.resize(bytes, page));
    return out;
  }
  Request& waiting(std::string_view tenant, std::size_t bytes, ResponseUse use) {
    Request& out = request(tenant);
    start_task(world.executor(), out.hold.wait_to_grow(bytes, use),
               [&out](Result<void> grown) { out.was_granted = grown.has_value(); });
    return out;
  }

  sim::SimWorld world{1};
  std::size_t transfers = 0, responses = 0;
  ResponseBudget budget{{256 * MiB, [this] { return transfers + responses; }, [this](std::size_t bytes) { responses = bytes; }},
                        world.clock(),
                        10s};
  std::deque<Request> requests;
};

TEST_CASE("response budget: a tenant leaves room for others, and can finish what it has begun") {
  BudgetWorld w;
  w.holding("loud", 32 * MiB);
  auto& second = w.holding("loud", 32 * MiB);
  CHECK(w.responses == 64 * MiB);
  CHECK(!w.request("loud").hold.resize(22 * MiB, page));
  CHECK(second.hold.resize(64 * MiB, built));
  CHECK(!w.request("loud").hold.resize(1 * MiB, built));
  CHECK(w.request("loud").hold.resize(kUncountedResponseBytes, built));
  CHECK(w.request("quiet").hold.resize(20 * MiB, built));
}

TEST_CASE("response budget: what a request has reserved pays for its body, however little room is left") {
  BudgetWorld w;
  auto& admitted = w.holding("a", 8 * MiB);
  w.holding("a", 56 * MiB);
  w.holding("b", 48 * MiB);
  ResponseHold body(&admitted.account);
  CHECK(body.resize(8 * MiB, built));
  CHECK(w.responses == 112 * MiB);
  CHECK(!body.resize(9 * MiB, built));
}

TEST_CASE("response budget: a request that holds memory does not queue behind those that wait for it") {
  BudgetWorld w;
  w.holding("a", 32 * MiB);
  auto& begun = w.holding("a", 32 * MiB);
  auto& blocked = w.waiting("a", 60 * MiB, page);
  REQUIRE(w.request("a").hold.resize(2 * MiB, estimate));  // the trial
  w.world.run_for(1ms);
  CHECK(w.world.run(begun.hold.wait_to_grow(40 * MiB, estimate)).has_value());
  CHECK(!blocked.was_granted);
  w.world.run_for(11s);
}

TEST_CASE("response budget: requests keep waiting while a slow client reads") {
  BudgetWorld w;
  auto& slow = w.holding("a", 64 * MiB);
  slow.account.begin_sending();
  auto& next = w.waiting("a", 64 * MiB, page);
  for (int piece = 0; piece < 8; ++piece) {
    w.world.run_for(1s);
    slow.account.begin_sending();
  }
  slow.hold.release();
  w.world.run_for(1ms);
  CHECK(next.was_granted == true);
}

TEST_CASE("response budget: a response of any size is served, one at a time") {
  BudgetWorld w;
  auto& first = w.holding("a", 500 * MiB);
  CHECK(!w.request("b").hold.resize(500 * MiB, built));
  first.hold.release();
  CHECK(w.request("b").hold.resize(500 * MiB, built));
}

TEST_CASE("response budget: transfers cannot take all room, nor tenants that of operators and metrics") {
  BudgetWorld w;
  w.transfers = 256 * MiB;
  CHECK(!w.request("a").hold.resize(25 * MiB, built));
  w.holding("a", 24 * MiB);
  w.holding("b", 6 * MiB);
  CHECK(!w.request("c").hold.resize(4 * MiB, built));
  auto &status = w.request("default"), &metrics = w.request("a");
  status.account.set_operator();
  metrics.account.reset();
  CHECK(status.hold.resize(16 * MiB, built));
  CHECK(metrics.hold.resize(16 * MiB, built));
  CHECK(!metrics.hold.resize(33 * MiB, built));
}

TEST_CASE("response budget: requests wait in order while others are being built, until the timeout") {
  BudgetWorld w;
  auto& building = w.holding("a", 64 * MiB);
  REQUIRE(w.request("a").hold.resize(2 * MiB, estimate));  // the trial
  auto &first = w.waiting("a", 40 * MiB, estimate), &second = w.waiting("a", 40 * MiB, estimate);
  w.world.run_for(9s);
  CHECK((!first.was_granted && !second.was_granted));
  building.hold.release();
  w.world.run_for(1ms);
  CHECK((first.was_granted == true && !second.was_granted));
  w.world.run_for(2s);
  CHECK(second.was_granted == false);
}

TEST_CASE("response budget: beside clients that do not read, small pages take turns and large ones are refused early") {
  BudgetWorld w;
  w.holding("a", 64 * MiB).account.begin_sending();
  auto &small = w.waiting("a", 2 * MiB, estimate), &large = w.waiting("a", 2 * MiB, estimate);
  auto& behind = w.waiting("a", 2 * MiB, estimate);
  w.world.run_for(3s);
  CHECK((small.was_granted == true && !large.was_granted));
  CHECK(small.hold.resize(1 * KiB, page));
  w.world.run_for(1ms);
  CHECK((large.was_granted == true && !behind.was_granted));
  CHECK(!large.hold.resize(30 * MiB, page));
  large.hold.release();
  w.world.run_for(1ms);
  CHECK(behind.was_granted == false);
  CHECK(!w.request("a").hold.resize(2 * MiB, estimate));
  w.world.run_for(1s);
  CHECK(w.request("a").hold.resize(2 * MiB, estimate));
}

}  // namespace
}  // namespace gabion::gateway::http
