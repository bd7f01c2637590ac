#include <catch2/catch_test_macros.hpp>
#include <utility>

#include "maintenance/jobs/runner.h"
#include "tests/support/sim/sim.h"

namespace gabion::jobs {
namespace {

using namespace std::chrono_literals;

struct Script {
  JobRunner::Names listed{"one"};
  Result<bool> lease = true;
  int runs = 0, running = 0, releases = 0;
};

class ScriptedJob final : public LeasedJob {
 public:
  ScriptedJob(Script& script, Clock& clock) : script_(script), clock_(clock) {}
  task<Result<bool>> acquire(Context, SharedStopFlag) override { co_return std::as_const(script_.lease); }
  task<Result<bool>> renew(Context) override { co_return std::as_const(script_.lease); }
  task<void> run(SharedStopFlag stopping) override {
    ++script_.runs;
    ++script_.running;
    while (!stopping->is_set()) co_await stopping->sleep(clock_, 1h);
    --script_.running;
  }
  task<void> release() override {
    ++script_.releases;
    co_return;
  }

 private:
  Script& script_;
  Clock& clock_;
};

task<Result<JobRunner::Names>> listed_by(const Script& script) { co_return script.listed; }

}  // namespace

TEST_CASE("a job runs only while it is listed and leased") {
  sim::SimWorld world(1);
  Script script;
  JobRunner runner(world.clock(), {"test", [&](Context) { return listed_by(script); },
                                   [&](const std::string&) { return std::make_unique<ScriptedJob>(script, world.clock()); }});
  script.lease = false;
  runner.start(world.executor());
  world.run_for(5s);
  CHECK(script.runs == 0);
  script.lease = true;
  world.run_for(5s);
  CHECK(script.running == 1);

  SECTION("another node takes the lease") {
    script.lease = false;
    world.run_for(2s);
  }
  SECTION("the lease cannot be renewed") {
    script.lease = Error(Errc::unavailable, "no quorum");
    world.run_for(30s);
    CHECK(script.running == 1);
    world.run_for(25s);
  }
  SECTION("it is no longer listed") {
    script.listed.clear();
    world.run_for(2s);
  }
  CHECK(script.running == 0);
  CHECK(script.releases == 1);

  script.listed = {"one"};
  script.lease = true;
  world.run_for(5s);
  CHECK(script.runs == 2);
  world.run(runner.stop());
  CHECK(script.running == 0);
  CHECK(script.releases == 2);
}

}  // namespace gabion::jobs
