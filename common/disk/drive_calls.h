// DriveCalls runs the blocking calls to one drive, so that nobody waits for ever when the drive does not answer any more: a disk
// that hangs keeps the thread that asked it, and must keep nobody else. Whoever watches the drive asks overdue() now and then,
// and calls give_up() after a timeout: all calls under way fail then, and so do later ones until resume().
//
// The function of a call that was given up may still be running, or never end: it owns what it uses, or uses what stays as long
// as the drive is hanging, this object included. Thread-safe.
#pragma once

#include <boost/asio/io_context.hpp>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "common/async.h"
#include "common/clock.h"

namespace gabion {

class DriveCalls {
 public:
  // Something that somebody waits for. Whoever has other business with the threads of the drive than run() derives from it.
  struct Call {
    Event done;

   private:
    friend class DriveCalls;
    std::optional<TimePoint> began;
    std::size_t place = 0;  // among those under way
    bool over = false;
  };

  explicit DriveCalls(Clock& clock) : clock_(clock) {}

  // Runs `function`, which gives a Result, on `executor`, and resumes on the caller's own. unavailable: it was given up.
  template <class Function>
  auto run(Executor executor, Function function) -> task<std::invoke_result_t<Function&>> {
    return run_from(nullptr, std::move(executor), std::move(function));
  }

  // The same for a thread that may block.
  template <class Function>
  auto wait(Executor executor, Function function) -> std::invoke_result_t<Function&> {
    std::optional<std::invoke_result_t<Function&>> outcome;
    const auto here = std::make_shared<asio::io_context>(1);
    auto call = run_from(here, std::move(executor), std::move(function));
    start_task(here->get_executor(), async_detail::keep_value(std::move(call), &outcome), [] {});
    here->run();
    return std::move(*outcome);
  }

  // False: the drive was given up.
  bool enter(std::shared_ptr<Call> call);
  // A thread of the drive is at it now. What merely waits for a thread is not overdue.
  void begin(Call& call);
  // It is at something that may take as long as it likes.
  void take_time(Call& call);
  // False: nobody waits for it any more. Else whoever calls this sets `done` once the outcome is there.
  bool end(Call& call);

  bool overdue(Duration patience) const;
  void give_up(Error why);
  bool given_up() const;
  // A call that was given up has not returned yet.
  bool hangs() const;
  // Accepts calls again, unless the drive still hangs.
  void resume();
  Error error() const;  // why

 private:
  // The call keeps `home` alive: the thread that sets `done` still uses the caller's io_context after the caller has woken up.
  template <class Function>
  auto run_from(std::shared_ptr<asio::io_context> home, Executor executor, Function function)
      -> task<std::invoke_result_t<Function&>> {
    using Outcome = std::invoke_result_t<Function&>;
    struct Running : Call {
      std::shared_ptr<asio::io_context> home;
      std::optional<Outcome> outcome;
    };
    const auto call = std::make_shared<Running>();
    call->home = std::move(home);
    if (!enter(call)) co_return error();
    asio::post(executor, [this, call, f = std::move(function)]() mutable {
      begin(*call);
      Outcome outcome = f();
      if (!end(*call)) return;
      call->outcome.emplace(std::move(outcome));
      call->done.set();
    });
    co_await call->done.wait();
    if (!call->outcome) co_return error();
    co_return std::move(*call->outcome);
  }

  Clock& clock_;
  mutable std::mutex mutex_;
  std::vector<std::shared_ptr<Call>> calls_;  // under way
  std::optional<Error> error_;
  std::size_t abandoned_ = 0;  // given up, and not ended
};

}  // namespace gabion
