// WriterClaim keeps two copies of a cluster from writing to one repository, and notices a cluster that was put back. For one
// thread.
#pragma once

#include <optional>
#include <vector>

#include "maintenance/backup/worker_state.h"

namespace gabion::backup {

class WriterClaim {
 public:
  WriterClaim(const Work& work, WorkerState& state) : work_(work), state_(state) {}

  // At each survey. conflict: the repository belongs to another writer.
  task<Result<void>> keep(repository::Repository repository);
  void renew_at_next_survey() { wants_new_claim_ = true; }
  // For whatever deletes or rewrites files. conflict: as above.
  task<Result<repository::Repository>> open_as_owner();
  task<Result<void>> check_epochs(const std::vector<repository::SavedBucket>& saved);
  task<void> begin_epoch();

  std::uint64_t writer() const { return claim_.writer(); }
  // Another writer's last commits may still arrive.
  bool is_contested() const { return work_.clock.now() < contested_until_; }

 private:
  task<Result<void>> adopt_passphrases(repository::Repository repository);

  const Work& work_;
  WorkerState& state_;
  Claim claim_;                               // its epoch is 0 until it has been written
  std::optional<TimePoint> displaced_since_;  // by another writer's claim
  bool has_yielded_ = false;                  // to that writer, for as long as this worker runs
  bool wants_new_claim_ = false;
  TimePoint contested_until_ = TimePoint::min();
};

}  // namespace gabion::backup
