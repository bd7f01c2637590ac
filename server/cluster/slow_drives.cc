#include "server/cluster/slow_drives.h"

#include <algorithm>

#include "common/disk/watched_disk.h"

namespace gabion::serve {
namespace {

// Rounds are half a second apart.
constexpr unsigned kProbationMin = 10, kProbationMax = 480;
constexpr unsigned kRelapseRounds = 1200;
constexpr unsigned kLaggingRounds = 4;
constexpr int kSlownessFactor = 8;

}  // namespace

void Probation::note_round(bool bad) {
  if (bad) {
    if (!is_sick()) length_ = std::clamp(2 * length_, kProbationMin, kProbationMax);
    rounds_left_ = length_;
    rounds_well_ = 0;
  } else if (is_sick()) {
    --rounds_left_;
  } else if (++rounds_well_ == kRelapseRounds) {
    length_ = 0;
  }
}

void SlownessJudge::note_round(Duration own, std::vector<Duration> peers) {
  std::ranges::sort(peers);
  usual_ = std::max(usual_ * 9 / 10, peers.empty() ? Duration::zero() : peers[peers.size() / 2]);
  const Duration limit = std::max(WatchedDisk::kSlowCall, kSlownessFactor * usual_);
  const bool lags = !peers.empty() && own >= (is_slow() ? limit / 2 : limit);
  lagging_rounds_ = lags ? lagging_rounds_ + 1 : 0;
  probation_.note_round(lags && (is_slow() || lagging_rounds_ >= kLaggingRounds));
}

}  // namespace gabion::serve
