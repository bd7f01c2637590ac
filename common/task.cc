#include "common/task.h"

#include <boost/asio/dispatch.hpp>
#include <boost/asio/post.hpp>
#include <cstdio>
#include <exception>

#include "common/check.h"
#include "common/use_task.h"

namespace gabion {

// A started task and the tasks that it awaits.
struct Resumer::Stack {
  Executor executor;
  Executor outstanding_work;
  std::string_view name;
  std::function<void()> done;
  std::coroutine_handle<> top;  // null after the bottom task has ended
  task<void> bottom;
  task_detail::Operation* operation = nullptr;  // that the top is about to wait for
  bool has_waited = false;
};

namespace {

// Read only in functions that are not inline: a coroutine must not keep its address across a suspension.
thread_local Resumer::Stack* running_stack = nullptr;

}  // namespace

namespace task_detail {

[[gnu::noinline]] std::suspend_always Frame::final_suspend() const noexcept {
  running_stack->top = caller;
  return {};
}

[[gnu::noinline]] void Frame::unhandled_exception() noexcept {
  std::fprintf(stderr, "task %.*s threw\n", static_cast<int>(running_stack->name.size()), running_stack->name.data());
  std::terminate();  // prints the exception
}

FrameOwner& FrameOwner::operator=(FrameOwner&& other) noexcept {
  const FrameOwner replaced(std::exchange(frame_, std::exchange(other.frame_, nullptr)));
  return *this;
}

FrameOwner::~FrameOwner() {
  if (frame_ != nullptr) frame_->self.destroy();
}

[[gnu::noinline]] void FrameOwner::await_suspend(std::coroutine_handle<> caller) const noexcept {
  GABION_CHECK(frame_ != nullptr, "a task is awaited twice");
  frame_->caller = caller;
  running_stack->top = frame_->self;
}

[[gnu::noinline]] Executor ExecutorQuery::await_resume() noexcept { return running_stack->executor; }

[[gnu::noinline]] void Operation::await_suspend(std::coroutine_handle<>) noexcept { running_stack->operation = this; }

}  // namespace task_detail

Resumer::Resumer(std::unique_ptr<Stack> stack) noexcept : stack_(std::move(stack)) {}

Resumer::Resumer(Resumer&& other) noexcept = default;

Resumer::~Resumer() {  // NOLINT(bugprone-exception-escape): only for an empty executor
  if (!stack_) return;
  const Executor executor = stack_->executor;
  asio::post(executor, [stack = std::move(stack_)]() mutable { stack.reset(); });
}

Executor Resumer::get_executor() const noexcept { return stack_->executor; }

void Resumer::operator()() {
  std::unique_ptr<Stack> stack = std::move(stack_);  // the task may destroy this handler
  Stack* const outer = std::exchange(running_stack, stack.get());
  // Every call and return passes through this loop, so the thread's stack does not grow with them.
  while (stack->top && stack->operation == nullptr) stack->top.resume();
  running_stack = outer;

  const bool had_waited = std::exchange(stack->has_waited, true);
  if (auto* operation = std::exchange(stack->operation, nullptr)) return operation->start(Resumer(std::move(stack)));
  stack->bottom = {};
  if (had_waited)
    asio::dispatch(stack->executor, std::move(stack->done));
  else
    asio::post(Resumer(std::move(stack)));
}

void start_task(const Executor& executor, task<void> work, std::function<void()> done, std::string_view name) {
  const std::coroutine_handle<> top = work.frame()->self;
  Executor tracked = asio::prefer(executor, asio::execution::outstanding_work.tracked);
  asio::dispatch(
      Resumer(std::make_unique<Resumer::Stack>(executor, std::move(tracked), name, std::move(done), top, std::move(work))));
}

}  // namespace gabion
