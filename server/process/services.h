// Services is the list of all that runs in a node. They start in the order in which they were added. One unwinding stops those
// that have started, after a failed start as at a shutdown: phase by phase, and in reverse within a phase.
// For the main thread. What is added must live until stop() has returned.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "common/periodic.h"

namespace gabion::serve {

// In the order of stopping.
enum class Phase {
  notice,     // flags that make the later stops quick
  waits,      // what requests may be waiting for
  clients,    // the ports that finish their requests
  operators,  // the ports that answer health checks meanwhile
  front,      // what requests have used or left behind
  // What needs a leader of the metadata. They stop together, as each may take its whole timeout when there is none.
  leading,
  hand_over,  // of this node's leaderships
  moving,     // what waits for drives. They are told together with `leading`, but the hand-over does not wait for them
  data,
  cluster_port,
  drives,
  metadata,
};

struct Service {
  std::string name;
  Phase phase = Phase::notice;
  Executor executor = {};                    // of `stop`. Empty: it never blocks its thread, and may run on any
  std::function<Result<void>()> start = {};  // may block
  std::function<task<void>()> stop = {};
};

class Services {
 public:
  static constexpr Duration kSlowStop = std::chrono::seconds(10);  // after which the log names the service

  Services(Clock& clock, MetricsRegistry& registry) : clock_(clock), registry_(registry) {}
  ~Services() {
    while (!owned_.empty()) owned_.pop_back();
  }

  void add(Service service) { services_.push_back(std::move(service)); }
  void add(Phase phase, const Executor& executor, Periodic& work);
  void add(Phase phase, const Executor& executor, Schedule schedule, PeriodicCall::Step step);
  // The same for a step that cannot fail.
  void every(Duration interval, std::string name, Phase phase, const Executor& executor, std::function<task<void>()> step);
  // For a class with stop() and with start(), which may take the executor.
  template <class T>
  void add(std::string name, Phase phase, const Executor& executor, T& service) {
    const auto start = [executor, &service]() -> Result<void> {
      if constexpr (requires { service.start(); })
        service.start();
      else
        service.start(executor);
      return {};
    };
    add({std::move(name), phase, executor, start, [&service] { return service.stop(); }});
  }
  void at_start(std::function<void()> action);
  void at_stop(Phase phase, std::function<void()> action);  // which must not block

  // The object lives as long as the list. Those that were made later are destroyed first.
  template <class T, class... Arguments>
  T& make(Arguments&&... arguments) {
    const auto made = std::make_shared<T>(std::forward<Arguments>(arguments)...);
    owned_.push_back(made);
    return *made;
  }

  // Starts what was added since the last call, up to the first that fails.
  Result<void> start();
  // On an executor that no service uses.
  task<void> stop();

 private:
  task<void> stop_one(const Service& service);
  void stop_together(Phase phase, const Executor& executor, Gate& gate);

  Clock& clock_;
  MetricsRegistry& registry_;
  std::vector<Service> services_;
  std::size_t started_ = 0;
  std::vector<std::shared_ptr<void>> owned_;
};

}  // namespace gabion::serve
