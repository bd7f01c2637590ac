#include "metadata/raft/election_timeout.h"

#include <algorithm>
#include <utility>

namespace gabion::metadata::raft {
namespace {

constexpr int kTimeoutFactorMax = 8;
constexpr int kLagTicks = 32;          // over which the lag is averaged
constexpr int kLateAnswerMemory = 60;  // in election timeouts

}  // namespace

// A single pause, however long, is too little to lengthen the timeout.
void ElectionTimeout::note_tick(TimePoint now) {
  const Duration late = now - std::exchange(ticked_, now).value_or(now) - timing_.tick;
  lag_ += (std::clamp(late, Duration::zero(), timing_.election) - lag_) / kLagTicks;
  if (now - late_at_ > kLateAnswerMemory * timing_.election) answer_factor_ = 1;
}

void ElectionTimeout::note_late_answer(std::uint64_t term, TimePoint now) {
  if (std::exchange(late_term_, term) == term) return;
  answer_factor_ = std::min(2 * answer_factor_, kTimeoutFactorMax);
  late_at_ = now;
}

Duration ElectionTimeout::get(bool awaits_answers) const {
  const auto lag_factor = 1 + static_cast<int>(kTimeoutFactorMax * lag_ / timing_.election);
  return timing_.election * std::max(lag_factor, awaits_answers ? answer_factor_ : 1);
}

}  // namespace gabion::metadata::raft
