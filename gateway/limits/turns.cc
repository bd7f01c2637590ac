#include "gateway/limits/turns.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace gabion::gateway::limits {
namespace {

// A tenant has this part of the turns at any time, also when others hold all of them for long.
constexpr std::size_t kOwnPart = 4;
constexpr double kTooBusy = 0.85, kIdleEnough = 0.7;

struct Waiter {
  std::uint32_t tenant = 0;
  Event event;
};

}  // namespace

struct Turns::State {
  State(Clock& c, std::size_t t, std::size_t each) : clock(c), threads(t), most(t * each) {}

  // The lock is held in all of these.
  bool has_own(std::uint32_t tenant) const { return line.held(tenant) * kOwnPart < std::clamp(under_way, together, most); }
  bool may_begin(std::uint32_t tenant, TimePoint now) const {
    if (!sharing.is_shared(now) && line.empty()) return true;
    if (line.held(tenant) * kOwnPart < most && line.waiting(tenant) == 0) return true;
    return under_way < together && !line.is_behind(tenant);
  }
  void begin(std::uint32_t tenant) {
    line.take(tenant, 1);
    ++under_way;
  }

  // Gives the lock up.
  void let_in(std::unique_lock<std::mutex> lock) {
    if (line.empty()) return;
    std::vector<std::shared_ptr<Waiter>> next;
    const bool shared = sharing.is_shared(clock.now());
    while (!line.empty() && (under_way < together || !shared || has_own(line.first().tenant))) {
      next.push_back(line.pop());
      begin(next.back()->tenant);
    }
    lock.unlock();
    for (const auto& waiter : next) waiter->event.set();
  }

  void end(std::uint32_t tenant) {
    std::unique_lock lock(mutex);
    line.give_back(tenant, 1);
    --under_way;
    let_in(std::move(lock));
  }

  Clock& clock;
  const std::size_t threads, most;
  std::mutex mutex;
  std::size_t together = most;
  FairLine<Waiter> line;
  std::size_t under_way = 0;
  Sharing sharing;
};

Turns::Turn& Turns::Turn::operator=(Turn&& other) noexcept {
  if (this == &other) return *this;
  end();
  state_ = std::exchange(other.state_, nullptr);
  tenant_ = other.tenant_;
  began_ = other.began_;
  resting_ = std::exchange(other.resting_, false);
  return *this;
}

void Turns::Turn::end() {
  if (state_ && !resting_) state_->end(tenant_);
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
    : state_(std::make_shared<State>(clock, threads, together)) {}

task<Result<Turns::Turn>> Turns::take(Context ctx) {
  const auto state = state_;
  const TimePoint now = state->clock.now();
  std::shared_ptr<Waiter> waiter;
  {
    const std::lock_guard lock(state->mutex);
    state->sharing.notice(ctx.tenant, now);
    if (state->may_begin(ctx.tenant, now)) {
      state->begin(ctx.tenant);
      co_return Turn(state, ctx.tenant, state->sharing.is_shared(now) ? Began::beside_others : Began::alone);
    }
    if (state->line.waiting(ctx.tenant) >= kWaitingMax) {
      co_return Error(Errc::exhausted, "too many of the tenant's requests are queued for admission");
    }
    waiter = std::make_shared<Waiter>();
    waiter->tenant = ctx.tenant;
    state->line.wait(ctx.tenant, waiter);
  }
  co_await waiter->event.wait();
  co_return Turn(state, ctx.tenant, Began::after_waiting);
}

void Turns::adjust(double busy) {
  State& state = *state_;
  std::unique_lock lock(state.mutex);
  if (busy > kTooBusy) state.together = std::max(state.threads, state.together * 2 / 3);
  if (busy < kIdleEnough) state.together = std::min(state.most, state.together + state.threads);
  state.let_in(std::move(lock));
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
