// The LockKeeper extends the Object Lock of the files that a repository needs, before it ends. For one thread.
#pragma once

#include "maintenance/backup/surveyor.h"

namespace gabion::backup {

class LockKeeper {
 public:
  LockKeeper(const Work& work, WorkerState& state, WriterClaim& claim, Surveyor& surveyor)
      : work_(work), state_(state), claim_(claim), surveyor_(surveyor) {}

  task<void> extend_if_due();
  void retry_now() { relock_at_ = TimePoint::min(); }

 private:
  task<void> compare_locks();
  task<Result<std::uint64_t>> extend_locks(WallMicros until);

  const Work& work_;
  WorkerState& state_;
  WriterClaim& claim_;
  Surveyor& surveyor_;
  std::uint64_t compared_survey_ = 0;  // the locks are compared after each thorough survey
  TimePoint relock_at_ = TimePoint::min();
};

}  // namespace gabion::backup
