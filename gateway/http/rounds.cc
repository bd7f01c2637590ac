#include "gateway/http/rounds.h"

#include <algorithm>

namespace gabion::gateway::http {
namespace {

constexpr Duration kPauseStep = std::chrono::microseconds(250);
constexpr Duration kPausesEvenOut = std::chrono::milliseconds(50);  // over so long they are half of the time

}  // namespace

Duration Rounds::next_pause() {
  if (preferred_.empty()) return {};
  const TimePoint now = clock_.now();
  std::erase_if(preferred_, [&](const Visit* visit) {
    return now - visit->came_ >= kRightOfWay || visit->is_one_of_many();
  });
  if (preferred_.empty()) return {};
  if (now >= paused_until_) {
    if (made_up_at_ > now + kPausesEvenOut) return {};
    paused_until_ = now + kPauseStep;
    made_up_at_ = std::max(made_up_at_, now) + 2 * kPauseStep;
  }
  return paused_until_ - now;
}

Rounds::Visit::Visit(Rounds& rounds, Party party) : rounds_(rounds), party_(party), came_(rounds.clock_.now()) {
  if (++rounds_.lines_[party].visits <= kFew && party != kUnknown) rounds_.preferred_.push_back(this);
}

Rounds::Visit::~Visit() {
  std::erase(rounds_.preferred_, this);
  if (--rounds_.lines_.at(party_).visits == 0) rounds_.lines_.erase(party_);
}

task<void> Rounds::Visit::wait() {
  Line& line = rounds_.lines_.at(party_);
  std::list<Event*>& waiting = std::exchange(begun_, true) ? line.going_on : line.beginning;
  Event turn;
  waiting.push_back(&turn);
  if (waiting.size() == 1) turn.set();
  co_await turn.wait();
  while (is_one_of_many()) {
    const Duration pause = rounds_.next_pause();
    if (pause == Duration::zero()) break;
    co_await rounds_.clock_.sleep(pause);
  }
  waiting.pop_front();
  if (!waiting.empty()) waiting.front()->set();
}

}  // namespace gabion::gateway::http
