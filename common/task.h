// task<T> is the coroutine type of every asynchronous function: task<Result<T>> f(arguments by value).
// A task runs on the executor it was spawned on; awaiting another task stays there. References passed to a task must
// outlive it; coroutine parameters are taken by value so that nothing dangles.
//
// A task starts when it is awaited, and its frame is destroyed before the caller continues. It cannot be cancelled, and an
// exception that leaves it ends the process. Unlike asio::awaitable, it therefore needs almost no code for each T and each
// co_await; see cmake/README.md. common/use_task.h connects tasks with Asio.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/this_coro.hpp>
#include <coroutine>
#include <new>
#include <utility>

namespace gabion {

namespace asio = boost::asio;

using Executor = asio::any_io_executor;

template <class T = void>
class task;

namespace task_detail {

struct Frame {
  static std::suspend_always initial_suspend() noexcept { return {}; }
  std::suspend_always final_suspend() const noexcept;
  [[noreturn]] static void unhandled_exception() noexcept;

  std::coroutine_handle<> self;
  std::coroutine_handle<> caller;
};

template <class T>
struct Promise : Frame {
  Promise() noexcept { self = std::coroutine_handle<Promise>::from_promise(*this); }
  ~Promise() {
    if (has_value) value.~T();
  }
  task<T> get_return_object() noexcept { return task<T>(this); }

  template <class U>
  [[gnu::noinline]] void return_value(U&& result) noexcept {
    new (&value) T(std::forward<U>(result));
    has_value = true;
  }

  union {
    T value;
  };
  bool has_value = false;
};

template <>
struct Promise<void> : Frame {
  Promise() noexcept { self = std::coroutine_handle<Promise>::from_promise(*this); }
  task<void> get_return_object() noexcept;
  static void return_void() noexcept {}
};

// The part of a task that does not depend on T.
class FrameOwner {
 public:
  FrameOwner() = default;
  explicit FrameOwner(Frame* frame) noexcept : frame_(frame) {}
  FrameOwner(FrameOwner&& other) noexcept : frame_(std::exchange(other.frame_, nullptr)) {}
  FrameOwner& operator=(FrameOwner&& other) noexcept;
  ~FrameOwner();

  static bool await_ready() noexcept { return false; }
  void await_suspend(std::coroutine_handle<> caller) const noexcept;
  Frame* frame() const noexcept { return frame_; }

 private:
  Frame* frame_ = nullptr;
};

struct ExecutorQuery : std::suspend_never {
  static Executor await_resume() noexcept;
};

}  // namespace task_detail

template <class T>
class [[nodiscard]] task : public task_detail::FrameOwner {
 public:
  using promise_type = task_detail::Promise<T>;
  using value_type = T;

  task() = default;
  explicit task(promise_type* promise) noexcept : FrameOwner(promise) {}

  [[gnu::noinline]] T await_resume() noexcept {
    const FrameOwner finished(std::move(*this));
    if constexpr (!std::is_void_v<T>) return std::move(static_cast<promise_type*>(finished.frame())->value);
  }
};

inline task<void> task_detail::Promise<void>::get_return_object() noexcept { return task<void>(this); }

inline task_detail::ExecutorQuery operator co_await(asio::this_coro::executor_t) noexcept { return {}; }

}  // namespace gabion
