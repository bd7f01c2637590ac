// Connects tasks with Asio. start_task() starts a task on an executor, and the completion token use_task makes an operation of
// Asio a task:
//
//   co_await timer.async_wait(asio::redirect_error(use_task, error));
//
// The operation may complete with one value at most. asio::redirect_error and asio::as_tuple adapt the others.
#pragma once

#include <boost/asio/async_result.hpp>
#include <boost/system/error_code.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <type_traits>

#include "common/task.h"

namespace gabion {

// Starts `work` as asio::dispatch would. After its frame is destroyed, `done` runs on `executor`, but never inside this call. The
// executor has outstanding work until then. `name` is for the report of an exception, and must outlive the task.
void start_task(const Executor& executor, task<void> work, std::function<void()> done, std::string_view name = "unnamed");

struct UseTask {};
inline constexpr UseTask use_task;

// The completion handler of use_task. It owns the waiting task and its callers. If it is destroyed without a call, they are
// destroyed on their executor.
class Resumer {
 public:
  struct Stack;
  using executor_type = Executor;

  explicit Resumer(std::unique_ptr<Stack> stack) noexcept;
  Resumer(Resumer&& other) noexcept;
  ~Resumer();

  Executor get_executor() const noexcept;
  // Runs the task on this thread until it waits again or ends.
  void operator()();

 private:
  std::unique_ptr<Stack> stack_;
};

namespace task_detail {

// start() is called after the coroutine is suspended, since another thread may resume it at once.
struct Operation : std::suspend_always {
  void await_suspend(std::coroutine_handle<>) noexcept;
  virtual void start(Resumer resumer) = 0;

 protected:
  ~Operation() = default;
};

template <class Function>
struct OperationOf final : Operation {
  explicit OperationOf(Function f) : function(std::move(f)) {}
  void start(Resumer resumer) override { function(std::move(resumer)); }
  Function function;
};

template <class T>
struct ValueResumer : Resumer {
  void operator()(T result) {
    value->emplace(std::move(result));
    Resumer::operator()();
  }
  std::optional<T>* value;
};

}  // namespace task_detail
}  // namespace gabion

template <>
class boost::asio::async_result<gabion::UseTask, void()> {
 public:
  using return_type = gabion::task<void>;

  template <class Initiation, class... Arguments>
  static return_type initiate(Initiation initiation, gabion::UseTask, Arguments... arguments) {
    co_await gabion::task_detail::OperationOf(
        [&](gabion::Resumer resumer) { std::move(initiation)(std::move(resumer), std::move(arguments)...); });
  }
};

template <class T>
class boost::asio::async_result<gabion::UseTask, void(T)> {
  using Value = std::decay_t<T>;
  static_assert(!std::is_same_v<Value, boost::system::error_code>, "use asio::redirect_error, so that the error is not dropped");

 public:
  using return_type = gabion::task<Value>;

  template <class Initiation, class... Arguments>
  static return_type initiate(Initiation initiation, gabion::UseTask, Arguments... arguments) {
    std::optional<Value> value;
    co_await gabion::task_detail::OperationOf([&](gabion::Resumer resumer) {
      std::move(initiation)(gabion::task_detail::ValueResumer<Value>{std::move(resumer), &value}, std::move(arguments)...);
    });
    co_return std::move(*value);
  }
};
