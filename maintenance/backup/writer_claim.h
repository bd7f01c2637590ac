// WriterClaim is a backup's side of the ownership of its repository (maintenance/remotes/ownership.h): it renews the token, and
// brings the worker up to date when another copy of the cluster has written there. For one thread.
#pragma once

#include <vector>

#include "maintenance/backup/worker_state.h"

namespace gabion::backup {

class WriterClaim {
 public:
  WriterClaim(const Work& work, WorkerState& state) : work_(work), state_(state) {}

  // At each survey. denied: the repository is held.
  task<Result<void>> keep(repository::Repository repository);
  void renew_at_next_survey() { wants_new_token_ = true; }
  // For whatever deletes or rewrites files. denied: as above.
  task<Result<repository::Repository>> open_as_owner();
  task<Result<void>> check_epochs(const std::vector<repository::SavedBucket>& saved);
  // Before the configuration of a lost period, which was committed at `committed`, is superseded.
  task<Result<void>> repeat_revocations(repository::Repository repository, WallMicros committed);
  task<void> begin_epoch();

  std::uint64_t writer() const { return writer_; }
  // Another writer's last commits may still arrive.
  bool is_contested() const { return work_.clock.now() < contested_until_; }

 private:
  task<Result<void>> adopt_passphrases(repository::Repository repository);

  const Work& work_;
  WorkerState& state_;
  std::uint64_t writer_ = 0;       // random
  std::uint64_t token_count_ = 0;  // of the latest token that this worker has written; 0: none
  bool wants_new_token_ = false;
  bool has_met_clone_ = false;
  TimePoint contested_until_ = TimePoint::min();
};

}  // namespace gabion::backup
