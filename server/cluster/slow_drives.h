// Decides from the latency of probes whether a drive is slow, and when a sick drive may return. Time is counted in rounds of the
// monitor, so a process that stands still holds nothing against its drives. Pure.
#pragma once

#include <vector>

#include "common/clock.h"

namespace gabion::serve {

// A drive returns after a number of good rounds, which doubles if it falls sick again soon.
class Probation {
 public:
  bool is_sick() const { return rounds_left_ != 0; }
  void note_round(bool bad);

 private:
  unsigned rounds_left_ = 0;
  unsigned length_ = 0;
  unsigned rounds_well_ = 0;
};

class SlownessJudge {
 public:
  // `peers`: the latencies of other drives. Without any, no drive is slow.
  void note_round(Duration own, std::vector<Duration> peers);
  bool is_slow() const { return probation_.is_sick(); }

 private:
  Duration usual_{0};  // the median of the peers. It falls gradually, because a common load does not end on all at once
  unsigned lagging_rounds_ = 0;
  Probation probation_;
};

}  // namespace gabion::serve
