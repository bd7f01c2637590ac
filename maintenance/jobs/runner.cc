#include "maintenance/jobs/runner.h"

#include <algorithm>
#include <utility>

namespace gabion::jobs {
namespace {

constexpr Duration kListGap = std::chrono::milliseconds(200);
constexpr Duration kLeaseInterval = std::chrono::seconds(1);
constexpr Duration kCallTime = std::chrono::seconds(5);

task<void> run_then_stop(LeasedJob& job, SharedStopFlag stopping) {
  co_await job.run(stopping);
  stopping->set();
}

}  // namespace

task<Result<bool>> PostJob::is_free(Context ctx) {
  CO_CHECK(co_await lease_.claims.catch_up(lagging(ctx)));
  co_return lease_.post.is_free();
}

void JobRunner::Listed::end() const {
  ended->set();
  if (run) run->set();
}

JobRunner::JobRunner(Clock& clock, Service service)
    : Periodic(clock,
               {service.name, "cannot read or lease the jobs of a service, will retry", service.list_interval, {}, kListGap}),
      clock_(clock),
      service_(std::move(service)) {}

task<void> JobRunner::stop() {
  for (const auto& [name, listed] : listed_) listed.end();
  co_await Periodic::stop();
  co_await gate_.close();
}

Context JobRunner::call_context() const {
  Context ctx;
  ctx.deadline = clock_.now() + kCallTime;
  return ctx;
}

task<Result<void>> JobRunner::step(Context) {
  CO_TRY(const Names names, co_await service_.list(call_context()));
  const Executor executor = co_await asio::this_coro::executor;
  if (stopping()) co_return skipped();
  for (const auto& [name, listed] : listed_) {
    if (std::ranges::find(names, name) == names.end()) listed.end();
  }
  for (const std::string& name : names) {
    if (listed_.contains(name)) continue;
    listed_[name].job = service_.make(name);
    spawn(executor, gate_, "leased job", run_when_leased(name));
  }
  for (const auto& [name, listed] : listed_) CO_CHECK(Result<void>(listed.leased));
  co_return Result<void>();
}

task<void> JobRunner::run_when_leased(std::string name) {
  Listed& listed = listed_.at(name);
  for (; !listed.ended->is_set(); co_await listed.ended->sleep(clock_, kLeaseInterval)) {
    const auto leased = co_await listed.job->acquire(call_context(), listed.ended);
    listed.leased = leased ? Result<void>() : leased.error();
    if (!leased || !*leased) continue;
    if (!listed.ended->is_set()) {
      listed.run = std::make_shared<StopFlag>();
      std::vector<task<void>> both;
      both.push_back(run_then_stop(*listed.job, listed.run));
      both.push_back(renew_until_stopped(*listed.job, listed.run));
      co_await run_together(std::move(both));
    }
    co_await listed.job->release();
    wake();
  }
  listed_.erase(name);
  wake();  // the job may be listed again
}

task<void> JobRunner::renew_until_stopped(LeasedJob& job, SharedStopFlag stopping) {
  for (TimePoint renewed = clock_.now();;) {
    co_await stopping->sleep(clock_, kLeaseInterval);
    if (stopping->is_set()) co_return;
    const auto held = co_await job.renew(call_context());
    if (held) renewed = clock_.now();
    // The record itself is written only once in kRenewal.
    const bool expired = clock_.now() - renewed >= gateway::upkeep::Claims::kPatience - gateway::upkeep::Claims::kRenewal;
    if (held ? !*held : expired) stopping->set();
  }
}

}  // namespace gabion::jobs
