// Merger begins merges of key ranges and carries them out. The groups record each decision, so a merger may stop at any point,
// and several may run at once. For one task; `metadata` and `clock` outlive it. See docs/design/range-merges.md.
#pragma once

#include <map>
#include <string>

#include "common/clock.h"
#include "metadata/cluster/merges.h"

namespace gabion::metadata::cluster {

class Merger {
 public:
  Merger(Metadata& metadata, Clock& clock) : metadata_(metadata), clock_(clock) {}

  // Ends the pending merge, or else tries to begin one. `current` may be outdated. Returns whether there was anything to do.
  task<Result<bool>> advance(Metadata::VersionedClusterState current, PlacementFacts facts);

 private:
  struct Retry {
    TimePoint at = TimePoint::min();
    Duration pause = std::chrono::seconds(2);
    std::string reason;  // that was logged last
  };

  // Whether it has changed the state.
  task<Result<bool>> reconcile(Metadata::VersionedClusterState current, PlacementFacts facts);
  task<Result<void>> begin(Metadata::VersionedClusterState current, PendingMerge merge);
  task<Result<void>> carry_out(PendingMerge merge);
  task<Result<CommandResult>> hand_over(PendingMerge merge, RangeRows rows);
  Command step(const PendingMerge& merge, MergeRange::Step kind) const;
  // APPLIED or STALE; every other outcome is an error.
  task<Result<CommandResult>> commit(Command command);
  task<Result<CommandResult>> store(Metadata::VersionedClusterState changed);
  void log_declined(const PendingMerge& merge, const std::string& reason);
  Context soon() const;

  Metadata& metadata_;
  Clock& clock_;
  std::map<GroupId, Retry> retries_;  // by source
  WallMicros reconciled_ = 0;         // the recovery after which all groups have agreed with the state
};

}  // namespace gabion::metadata::cluster
