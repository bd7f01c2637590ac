// The Pruner deletes from a repository: the restore points that have expired, and data that was destroyed. For one thread.
#pragma once

#include <string>

#include "maintenance/backup/writer_claim.h"

namespace gabion::backup {

class Pruner {
 public:
  Pruner(const Work& work, WorkerState& state, WriterClaim& claim) : work_(work), state_(state), claim_(claim) {}

  task<void> prune_if_due();
  task<void> purge_if_wanted();

 private:
  task<Outcome> prune();
  task<Result<void>> purge_wanted();
  task<Result<repository::Removed>> purge(std::string order);
  task<Result<void>> wait_until_saved(const gateway::data::Destruction& what);

  const Work& work_;
  WorkerState& state_;
  WriterClaim& claim_;
  std::uint64_t purges_seen_ = 0;
};

}  // namespace gabion::backup
