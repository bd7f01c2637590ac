#include "common/async.h"

#include <boost/asio/dispatch.hpp>

namespace gabion {

void Event::set() {
  std::unique_lock lock(mutex_);
  if (!waiter_) {
    set_ = true;
    return;
  }
  Resumer waiter(std::move(*waiter_));
  waiter_.reset();
  lock.unlock();
  asio::post(std::move(waiter));
}

task<void> Event::wait() {
  return asio::async_initiate<const UseTask, void()>([this](Resumer waiter) { enlist(std::move(waiter)); }, use_task);
}

void Event::enlist(Resumer waiter) {
  std::unique_lock lock(mutex_);
  if (!std::exchange(set_, false)) {
    GABION_CHECK(!waiter_, "two tasks wait for one event");
    waiter_.emplace(std::move(waiter));
    return;
  }
  lock.unlock();
  asio::post(std::move(waiter));
}

task<void> let_others_run() {
  return asio::async_initiate<const UseTask, void()>([](auto handler) { asio::post(std::move(handler)); }, use_task);
}

task<void> Gate::close() {
  state_->closing.store(true);
  while (state_->count.load() != 0) co_await state_->empty.wait();
}

bool spawn(const Executor& executor, Gate& gate, std::string_view name, task<void> work) {
  if (!gate.enter()) return false;
  start_task(executor, std::move(work), [&gate] { gate.leave(); }, name);
  return true;
}

task<void> run_on(Executor executor, task<void> work) {
  co_await task_detail::OperationOf([&](Resumer resumer) {
    // The caller may resume, and destroy this frame, before start_task() returns.
    const Executor there = std::move(executor);
    // The outstanding work keeps the caller's executor running until dispatch() has returned.
    Executor home = asio::prefer(resumer.get_executor(), asio::execution::outstanding_work.tracked);
    start_task(there, std::move(work), [home = std::move(home), caller = std::make_shared<Resumer>(std::move(resumer))] {
      asio::dispatch(std::move(*caller));
    });
  });
}

void block_on(const Executor& executor, task<void> work) {
  // Shared, as the caller continues while the promise still wakes it.
  const auto done = std::make_shared<std::promise<void>>();
  auto future = done->get_future();
  start_task(executor, std::move(work), [done] { done->set_value(); }, "block_on");
  future.get();
}

task<void> async_detail::call_on(Executor executor, Executor home, std::function<void()> function) {
  auto start = [executor = std::move(executor), home = std::move(home), function = std::move(function)](auto handler) mutable {
    // The caller may resume, and destroy this closure, before post() returns.
    const Executor worker = std::move(executor);
    asio::post(worker, [handler = std::move(handler), home = std::move(home), function = std::move(function)]() mutable {
      function();
      asio::post(home, [handler = std::move(handler)]() mutable { std::move(handler)(); });
    });
  };
  return asio::async_initiate<const UseTask, void()>(std::move(start), use_task);
}

task<void> async_detail::run_all(Executor executor, std::vector<task<void>> tasks) {
  struct State {
    std::size_t left = 0;
    Event done;
  };
  if (tasks.empty()) co_return;
  const auto state = std::make_shared<State>();
  state->left = tasks.size();
  for (task<void>& work : tasks) {
    start_task(executor, std::move(work), [state] {
      if (--state->left == 0) state->done.set();
    }, "gather");
  }
  co_await state->done.wait();
}

task<void> run_together(std::vector<task<void>> tasks) {
  Executor executor = co_await asio::this_coro::executor;
  co_await async_detail::run_all(std::move(executor), std::move(tasks));
}

}  // namespace gabion
