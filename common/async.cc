#include "common/async.h"

#include <boost/asio/co_spawn.hpp>
#include <cstdio>
#include <cstdlib>
#include <string>

namespace gabion {

void escaped_exception(std::string_view task_name, const std::exception_ptr& exception) {
  std::string what = "not a std::exception";
  try {
    std::rethrow_exception(exception);
  } catch (const std::exception& e) {
    what = e.what();
  } catch (...) {
  }
  std::fprintf(stderr, "task %.*s threw: %s\n", static_cast<int>(task_name.size()), task_name.data(), what.c_str());
  std::abort();
}

void Event::set() {
  std::unique_lock lock(mutex_);
  if (!waiter_) {
    set_ = true;
    return;
  }
  Waiter waiter(std::move(*waiter_));
  waiter_.reset();
  lock.unlock();
  asio::post(std::move(waiter));
}

task<void> Event::wait() {
  return asio::async_initiate<const asio::use_awaitable_t<>, void()>([this](Waiter waiter) { enlist(std::move(waiter)); },
                                                                     asio::use_awaitable);
}

void Event::enlist(Waiter waiter) {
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
  return asio::async_initiate<const asio::use_awaitable_t<>, void()>([](auto handler) { asio::post(std::move(handler)); },
                                                                     asio::use_awaitable);
}

task<void> Gate::close() {
  state_->closing.store(true);
  while (state_->count.load() != 0) co_await state_->empty.wait();
}

bool spawn(const Executor& executor, Gate& gate, std::string_view name, task<void> work) {
  if (!gate.enter()) return false;
  asio::co_spawn(executor, std::move(work), [&gate, name](std::exception_ptr exception) {
    if (exception) escaped_exception(name, exception);
    gate.leave();
  });
  return true;
}

task<void> run_on(Executor executor, task<void> work) { return asio::co_spawn(executor, std::move(work), asio::use_awaitable); }

void block_on(const Executor& executor, task<void> work) {
  // Shared, as the caller continues while the promise still wakes it.
  const auto done = std::make_shared<std::promise<void>>();
  auto future = done->get_future();
  asio::co_spawn(executor, std::move(work), [done](std::exception_ptr exception) {
    if (exception) escaped_exception("block_on", exception);
    done->set_value();
  });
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
  return asio::async_initiate<const asio::use_awaitable_t<>, void()>(std::move(start), asio::use_awaitable);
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
    asio::co_spawn(executor, std::move(work), [state](std::exception_ptr exception) {
      if (exception) escaped_exception("gather", exception);
      if (--state->left == 0) state->done.set();
    });
  }
  co_await state->done.wait();
}

task<void> run_together(std::vector<task<void>> tasks) {
  Executor executor = co_await asio::this_coro::executor;
  co_await async_detail::run_all(std::move(executor), std::move(tasks));
}

}  // namespace gabion
