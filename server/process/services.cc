#include "server/process/services.h"

#include "common/log.h"

namespace gabion::serve {
namespace {

task<void> call_at_once(std::function<void()> action) { co_return action(); }

task<void> call_stop(const Service& service) { co_await service.stop(); }

task<void> stop_and_tell(const Service& service, StopFlag& stopped) {
  co_await (service.executor ? run_on(service.executor, call_stop(service)) : call_stop(service));
  stopped.set();
}

task<void> name_if_slow(const Service& service, StopFlag& stopped, Clock& clock) {
  co_await stopped.sleep(clock, Services::kSlowStop);
  if (!stopped) LOG(warn, "serve", "a service is slow to stop", field("service", service.name));
}

}  // namespace

void Services::add(Phase phase, const Executor& executor, Periodic& work) {
  work.add_status_to(registry_);
  add(work.name(), phase, executor, work);
}

void Services::add(Phase phase, const Executor& executor, Schedule schedule, PeriodicCall::Step step) {
  add(phase, executor, make<PeriodicCall>(clock_, std::move(schedule), std::move(step)));
}

void Services::every(Duration interval, std::string name, Phase phase, const Executor& executor,
                     std::function<task<void>()> step) {
  add(phase, executor, {std::move(name), "", interval}, [step = std::move(step)](Context) -> task<Result<void>> {
    co_await step();
    co_return Result<void>();
  });
}

void Services::at_start(std::function<void()> action) {
  const auto start = [action = std::move(action)]() -> Result<void> {
    action();
    return {};
  };
  add({.name = {}, .start = start});
}

void Services::at_stop(Phase phase, std::function<void()> action) {
  add({.name = {}, .phase = phase, .stop = std::bind_front(call_at_once, std::move(action))});
}

Result<void> Services::start() {
  for (; started_ < services_.size(); ++started_) {
    if (const auto start = services_[started_].start) TRY_OK(start());
  }
  return {};
}

task<void> Services::stop_one(const Service& service) {
  if (!service.stop) co_return;
  StopFlag stopped;
  std::vector<task<void>> both;
  both.push_back(stop_and_tell(service, stopped));
  both.push_back(name_if_slow(service, stopped, clock_));
  co_await run_together(std::move(both));
}

void Services::stop_together(Phase phase, const Executor& executor, Gate& gate) {
  for (std::size_t i = started_; i-- > 0;) {
    if (services_[i].phase == phase) spawn(executor, gate, "stop", stop_one(services_[i]));
  }
}

task<void> Services::stop() {
  const Executor executor = co_await asio::this_coro::executor;
  Gate leading, moving;
  for (int number = 0; number <= static_cast<int>(Phase::metadata); ++number) {
    const auto phase = static_cast<Phase>(number);
    if (phase == Phase::leading) {
      stop_together(Phase::leading, executor, leading);
      stop_together(Phase::moving, executor, moving);
      co_await leading.close();
    } else if (phase == Phase::moving) {
      co_await moving.close();
    } else {
      for (std::size_t i = started_; i-- > 0;) {
        if (services_[i].phase == phase) co_await stop_one(services_[i]);
      }
    }
  }
}

}  // namespace gabion::serve
