#include "gateway/limits/turns.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

namespace gabion::gateway::limits {
namespace {

// A tenant has this part of the turns at any time, also when others hold all of them for long.
constexpr std::size_t kOwnPart = 4;
constexpr int kAveraged = 64;  // requests, about

struct Waiter {
  std::uint32_t tenant = 0;
  Event event;
};

}  // namespace

struct Turns::State {
  State(Clock& c, std::size_t most) : clock(c), together(most) {}

  bool has_own(std::uint32_t tenant) const { return line.held(tenant) < together / kOwnPart; }

  // The lock is held in all of these.
  bool is_shared(TimePoint now) const { return now < shared_until; }
  void notice(std::uint32_t tenant, TimePoint now) {
    const std::uint32_t before = std::exchange(last, tenant);
    if (before != tenant && before != 0) shared_until = now + kShared;
  }
  bool has_room() const {
    return under_way * kSlow < together * std::clamp<Duration>(usual, kSlow / kOwnPart, kSlow);
  }
  bool may_begin(std::uint32_t tenant, TimePoint now) const {
    if (!is_shared(now) && line.empty()) return true;
    if (has_own(tenant) && line.waiting(tenant) == 0) return true;
    return has_room() && !line.is_behind(tenant);
  }
  void begin(std::uint32_t tenant) {
    line.take(tenant, 1);
    ++under_way;
  }

  // `began`: of a turn that is over, and does not just rest.
  void end(std::uint32_t tenant, std::optional<TimePoint> began = std::nullopt) {
    std::vector<std::shared_ptr<Waiter>> next;
    {
      const std::lock_guard lock(mutex);
      line.give_back(tenant, 1);
      --under_way;
      if (line.empty()) return;
      const TimePoint now = clock.now();
      if (began) usual += (std::min(now - *began, 2 * kSlow) - usual) / kAveraged;
      const bool shared = is_shared(now);
      while (!line.empty() && (has_room() || !shared || has_own(line.first().tenant))) {
        next.push_back(line.pop());
        begin(next.back()->tenant);
      }
    }
    for (const auto& waiter : next) waiter->event.set();
  }

  Clock& clock;
  const std::size_t together;
  std::mutex mutex;
  FairLine<Waiter> line;
  std::size_t under_way = 0;
  Duration usual = kSlow;  // that turns take while others wait
  std::uint32_t last = 0;  // whose the last request was; 0: there was none
  TimePoint shared_until = TimePoint::min();
};

Turns::Turn& Turns::Turn::operator=(Turn&& other) noexcept {
  if (this == &other) return *this;
  end();
  state_ = std::exchange(other.state_, nullptr);
  tenant_ = other.tenant_;
  began_ = other.began_;
  waited_ = other.waited_;
  resting_ = std::exchange(other.resting_, false);
  return *this;
}

void Turns::Turn::end() {
  if (state_ && !resting_) state_->end(tenant_, began_);
  state_.reset();
}

void Turns::Turn::rest() {
  if (!state_ || std::exchange(resting_, true)) return;
  state_->end(tenant_);
}

void Turns::Turn::go_on() {
  if (!state_ || !std::exchange(resting_, false)) return;
  const std::lock_guard lock(state_->mutex);
  state_->begin(tenant_);
}

Turns::Turns(Clock& clock, std::size_t threads, std::size_t together)
    : state_(std::make_shared<State>(clock, threads * together)) {}

task<Result<Turns::Turn>> Turns::take(Context ctx) {
  const auto state = state_;
  const TimePoint now = state->clock.now();
  std::shared_ptr<Waiter> waiter;
  {
    const std::lock_guard lock(state->mutex);
    state->notice(ctx.tenant, now);
    if (state->may_begin(ctx.tenant, now)) {
      state->begin(ctx.tenant);
      co_return Turn(state, ctx.tenant, now, false);
    }
    if (state->line.waiting(ctx.tenant) >= kWaitingMax) {
      co_return Error(Errc::exhausted, "too many requests of the tenant wait for their turn");
    }
    waiter = std::make_shared<Waiter>();
    waiter->tenant = ctx.tenant;
    state->line.wait(ctx.tenant, waiter);
  }
  co_await waiter->event.wait();
  co_return Turn(state, ctx.tenant, state->clock.now(), true);
}

std::size_t Turns::under_way() const {
  const std::lock_guard lock(state_->mutex);
  return state_->under_way;
}
std::size_t Turns::waiting() const {
  const std::lock_guard lock(state_->mutex);
  return state_->line.waiting();
}

}  // namespace gabion::gateway::limits
