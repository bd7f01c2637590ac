#include "gateway/http/rounds.h"

#include <algorithm>

namespace gabion::gateway::http {
namespace {

constexpr Duration kPauseStep = std::chrono::microseconds(250);
constexpr Duration kPausesEvenOut = std::chrono::milliseconds(50);  // over so long they are half of the time

}  // namespace

void Rounds::refused_unknown(TimePoint now) {
  if (now >= strays_until_) {
    strays_until_ = now + std::chrono::seconds(1);
    strays_ = 0;
  }
  if (++strays_ >= kStrayMax) served(kUnknown, now);
}

Duration Rounds::next_pause(const Visit& visit) {
  if (preferred_.empty()) return {};
  const TimePoint now = clock_.now();
  std::erase_if(preferred_, [&](const Visit* it) { return now - it->came_ >= kRightOfWay || it->is_one_of_many(); });
  if (std::ranges::none_of(preferred_, [&](const Visit* it) { return visit.gives_way_to(*it); })) return {};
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

bool Rounds::Visit::gives_way_to(const Visit& other) const {
  return other.party_ != party_ && (is_one_of_many() || (pieces_ > kLarge && other.pieces_ <= kLarge));
}

task<void> Rounds::Visit::wait() {
  Line& line = rounds_.lines_.at(party_);
  std::list<Event*>& waiting = pieces_++ != 0 ? line.going_on : line.beginning;
  Event turn;
  waiting.push_back(&turn);
  if (waiting.size() == 1) turn.set();
  co_await turn.wait();
  while (true) {
    const Duration pause = rounds_.next_pause(*this);
    if (pause == Duration::zero()) break;
    co_await rounds_.clock_.sleep(pause);
  }
  waiting.pop_front();
  if (!waiting.empty()) waiting.front()->set();
}

}  // namespace gabion::gateway::http
