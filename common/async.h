// The ways coroutines are started and joined, so that nothing outlives what it uses and nobody calls start_task by hand.
//   Gate      counts the background tasks of a service; close() waits for them. The destructor demands it is empty.
//   spawn     starts a task inside a gate.
//   offload   runs a blocking function on another executor and resumes on the caller's own.
//   run_on    awaits a task on another executor and resumes on the caller's own.
//   gather    runs tasks at once on the caller's executor and waits for all of them.
//   block_on  blocks a thread that runs no executor until a task elsewhere is done: for start-up and shut-down alone.
//   Event     lets one task wait until another (on any thread) says go.
#pragma once

#include <boost/asio/post.hpp>
#include <atomic>
#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "common/check.h"
#include "common/result.h"
#include "common/task.h"
#include "common/use_task.h"

namespace gabion {

// A one-shot, resettable wake-up. set() may be called from any thread, any number of times. At most one task waits at a
// time. wait() returns at once when the event is set, and resets it.
class Event {
 public:
  void set();

  // Whether it is set; resets it.
  bool take() {
    const std::lock_guard lock(mutex_);
    return std::exchange(set_, false);
  }

  task<void> wait();

 private:
  void enlist(Resumer waiter);

  std::mutex mutex_;
  bool set_ = false;
  std::optional<Resumer> waiter_;
};

// Lets everything that is ready on the caller's executor run first.
task<void> let_others_run();

class Gate {
 public:
  ~Gate() { GABION_CHECK(state_->count.load() == 0, "a gate is destroyed while tasks are inside"); }
  // False once closing: the caller must not start.
  bool enter() {
    state_->count.fetch_add(1);
    if (!state_->closing.load()) return true;
    leave();
    return false;
  }
  void leave() {
    // Whoever closes may go on, and destroy the gate, as soon as the count is 0.
    const std::shared_ptr<State> state = state_;
    if (state->count.fetch_sub(1) == 1 && state->closing.load()) state->empty.set();
  }
  // No task enters any more; returns when the last one has left.
  task<void> close();

 private:
  struct State {
    std::atomic<std::size_t> count{0};
    std::atomic<bool> closing{false};
    Event empty;
  };
  const std::shared_ptr<State> state_ = std::make_shared<State>();
};

// Starts `work` on `executor` inside `gate`. Returns false, and does not start, when the gate is closing.
bool spawn(const Executor& executor, Gate& gate, std::string_view name, task<void> work);

namespace async_detail {

template <class T>
task<void> keep_value(task<T> work, std::optional<T>* value) {
  value->emplace(co_await std::move(work));
}

task<void> call_on(Executor executor, Executor home, std::function<void()> function);
task<void> run_all(Executor executor, std::vector<task<void>> tasks);

}  // namespace async_detail

// As start_task() of common/use_task.h, and `done` receives the value.
template <class T, class Done>
  requires(!std::is_void_v<T>)
void start_task(const Executor& executor, task<T> work, Done done) {
  const auto value = std::make_shared<std::optional<T>>();
  start_task(executor, async_detail::keep_value(std::move(work), value.get()), [value, done] { done(std::move(**value)); });
}

// Runs `function` (blocking, not a coroutine) on `executor`, and destroys it there; resumes on the executor of the calling task.
template <class Function>
auto offload(Executor executor, Function function) -> task<std::invoke_result_t<Function&>> {
  using Value = std::invoke_result_t<Function&>;
  Executor home = co_await asio::this_coro::executor;
  if constexpr (std::is_void_v<Value>) {
    co_await async_detail::call_on(std::move(executor), std::move(home), [&function] {
      Function moved = std::move(function);
      moved();
    });
  } else {
    std::optional<Value> value;
    co_await async_detail::call_on(std::move(executor), std::move(home), [&function, &value] {
      Function moved = std::move(function);
      value.emplace(moved());
    });
    co_return std::move(*value);
  }
}

// Awaits `work` on `executor`, then resumes on the executor of the calling task.
task<void> run_on(Executor executor, task<void> work);

template <class T>
task<T> run_on(Executor executor, task<T> work) {
  std::optional<T> value;
  co_await run_on(std::move(executor), async_detail::keep_value(std::move(work), &value));
  co_return std::move(*value);
}

void block_on(const Executor& executor, task<void> work);

template <class T>
T block_on(const Executor& executor, task<T> work) {
  std::optional<T> value;
  block_on(executor, async_detail::keep_value(std::move(work), &value));
  return std::move(*value);
}

// As gather(), for tasks without a value.
task<void> run_together(std::vector<task<void>> tasks);

// Runs all tasks at once on the caller's executor; their values come back in the order given. Waits for every one.
template <class T>
task<std::vector<T>> gather(std::vector<task<T>> tasks) {
  std::vector<std::optional<T>> values(tasks.size());
  std::vector<task<void>> keepers;
  keepers.reserve(tasks.size());
  for (std::size_t i = 0; i < tasks.size(); ++i) keepers.push_back(async_detail::keep_value(std::move(tasks[i]), &values[i]));
  Executor executor = co_await asio::this_coro::executor;
  co_await async_detail::run_all(std::move(executor), std::move(keepers));
  std::vector<T> out;
  out.reserve(values.size());
  for (auto& value : values) out.push_back(std::move(*value));
  co_return out;
}

}  // namespace gabion
