// ElectionTimeout is the election timeout of one replica. It is the configured one, unless there is evidence of slowness: this
// node's ticks come late, or an answer arrived after the replica had given up waiting for it. Silence alone is no evidence, so a
// crash or a partition does not lengthen the next failover. A plain value.
#pragma once

#include <optional>

#include "metadata/raft/node.h"

namespace gabion::metadata::raft {

class ElectionTimeout {
 public:
  explicit ElectionTimeout(const Timing& timing) : timing_(timing) {}

  void note_tick(TimePoint now);
  // An election or a leadership in `term` timed out, and its answer came after all.
  void note_late_answer(std::uint64_t term, TimePoint now);

  // `awaits_answers`: the replica leads, or has asked for real votes.
  Duration get(bool awaits_answers) const;
  // How late the recent ticks came, on average.
  Duration lag() const { return lag_; }

 private:
  const Timing timing_;
  std::optional<TimePoint> ticked_;
  Duration lag_{};
  int answer_factor_ = 1;
  std::uint64_t late_term_ = 0;
  TimePoint late_at_;
};

}  // namespace gabion::metadata::raft
