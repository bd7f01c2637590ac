#include "common/periodic.h"

#include <catch2/catch_test_macros.hpp>

#include "tests/support/sim/sim.h"

namespace gabion {
namespace {

using std::chrono::seconds;

struct CountedWork {
  explicit CountedWork(Where where = {})
      : work(world.clock(), {"test", "", seconds(60), std::move(where)}, [this](Context) { return step(); }) {
    work.add_status_to(registry);
    work.start(world.executor());
  }
  ~CountedWork() { world.run(work.stop()); }  // NOLINT(bugprone-exception-escape): a test may end the process

  task<Result<void>> step() {
    ++steps;
    co_return outcome;
  }
  // Seconds since the task's last success or error. Negative if there was none.
  double age_of_last(const std::string& what) {
    const std::string text = registry.render(), series = "gabion_task_last_" + what + "_timestamp_seconds{task=\"test\"} ";
    REQUIRE(text.find(series) != std::string::npos);
    const double time = std::stod(text.substr(text.find(series) + series.size()));
    return time == 0 ? -1 : std::round(static_cast<double>(world.clock().wall()) / 1e6 - time);
  }

  sim::SimWorld world{1};
  MetricsRegistry registry;
  int steps = 0;
  Result<void> outcome;
  PeriodicCall work;
};

}  // namespace

TEST_CASE("periodic work runs at its start, after each interval and soon when woken, but not while paused") {
  CountedWork w;
  w.world.run_for(seconds(130));
  CHECK(w.steps == 3);
  w.work.wake();
  w.world.run_for(seconds(2));
  CHECK(w.steps == 4);
  w.work.pause();
  w.world.run_for(seconds(300));
  CHECK(w.steps == 4);
  w.work.resume();
  w.world.run_for(seconds(2));
  CHECK(w.steps == 5);
}

TEST_CASE("the metrics tell the last success and the last error, and a skipped step is neither") {
  CountedWork w;
  w.world.run_for(seconds(10));
  CHECK(w.age_of_last("success") == 10);
  CHECK(w.age_of_last("error") < 0);
  w.outcome = Error(Errc::unavailable, "no leader");
  w.world.run_for(seconds(60));
  w.outcome = PeriodicCall::skipped();
  w.world.run_for(seconds(60));
  CHECK(w.steps == 3);
  CHECK(w.age_of_last("success") == 130);
  CHECK(w.age_of_last("error") == 70);
}

TEST_CASE("the leader's work runs only while this node leads") {
  bool leads = false;
  CountedWork w(on_leader([&] { return leads; }));
  w.world.run_for(seconds(130));
  CHECK(w.steps == 0);
  CHECK(w.age_of_last("success") < 0);
  leads = true;
  w.world.run_for(seconds(60));
  CHECK(w.steps == 1);
  w.outcome = Error(Errc::unavailable, "no quorum");
  w.world.run_for(seconds(60));
  CHECK(w.age_of_last("error") >= 0);
  leads = false;
  w.world.run_for(seconds(60));
  CHECK(w.age_of_last("error") < 0);
}

}  // namespace gabion
