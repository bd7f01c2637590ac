// The Verifier checks the repository, compares it with the cluster, and has what is damaged saved again. For one thread.
#pragma once

#include "maintenance/backup/surveyor.h"

namespace gabion::backup {

class Verifier {
 public:
  Verifier(const Work& work, WorkerState& state, WriterClaim& claim, Surveyor& surveyor)
      : work_(work), state_(state), claim_(claim), surveyor_(surveyor) {}

  task<void> verify_if_due();

 private:
  struct Check;
  task<Result<void>> verify(Check& check);
  task<Result<void>> retry_unread_packs(repository::Repository repository);
  task<Result<void>> finish_repairs(repository::Repository repository);
  task<Result<void>> compare_counts(repository::Repository repository, Check& check);
  task<Result<void>> compare_configuration(repository::Repository repository, Check& check);
  task<Result<void>> begin_repairs(repository::Repository repository, Check& check);

  const Work& work_;
  WorkerState& state_;
  WriterClaim& claim_;
  Surveyor& surveyor_;
  TimePoint reverify_at_ = TimePoint::min(), schedule_at_ = TimePoint::min();
  Backoff after_failure_{std::chrono::seconds(20), std::chrono::hours(1)};
  std::set<std::string> unread_packs_;
};

}  // namespace gabion::backup
