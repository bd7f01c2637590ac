// Worker runs the background work of one tier while this node leads the cluster: moves, erasure, the token, verification and
// recall. Each has a loop of its own, and so has each tier, so that none waits for another. For one executor. What it is given
// outlives it; call stop() before destruction.
#pragma once

#include "maintenance/garbage/collector.h"
#include "maintenance/scrub/object_scrub.h"
#include "maintenance/scrub/tier_check.h"
#include "maintenance/tiering/mover.h"

namespace gabion::tiering {

class Worker {
 public:
  struct Needs {
    data::BlockStore& blocks;
    RemoteTiers& remotes;
    Ledger& ledger;
    data::ObjectScrubber& objects;
    data::Collector::CollectorOptions collection;  // as for the drives. `collects_here` decides where all the work runs
    std::function<bool()> is_paused;
    std::function<void()> review_lost;
    Duration tick = std::chrono::seconds(1);
  };

  Worker(Needs needs, std::uint64_t tier);
  void start(const Executor& executor);
  task<void> stop();

 private:
  using Step = task<void> (Worker::*)(Context, Tier);

  // Runs `step` at each tick, and pauses `pause_factor` times as long as it took.
  task<void> repeat(Step step, int pause_factor);
  bool is_interrupted() const;
  data::Collector::CollectorOptions collector_options();
  task<void> report(Context ctx, std::string work, Result<void> outcome);

  task<void> keep_token(Context ctx, Tier tier);
  task<Result<void>> check_and_renew(Context ctx, Tier tier, TimePoint now);
  task<void> move(Context ctx, Tier tier);
  task<void> recall(Context ctx, Tier tier);
  task<void> verify_if_due(Context ctx, Tier tier);
  task<Result<Verification>> verify(Context ctx, data::TierCheck::Scope scope);
  task<Result<Verification>> verify_all(Context ctx, std::uint64_t read_percent, Verification last);
  task<Result<Verification>> retry_unchecked(Context ctx, Verification last);
  task<Result<void>> suspect_lost_objects(Context ctx, std::set<metadata::ManifestId>& suspects);
  task<Result<void>> erase(Context ctx, std::vector<data::Discard> blocks);

  const Needs needs_;
  data::Core& core_;
  const std::uint64_t id_;
  Mover mover_;
  data::Collector collector_;
  StopFlag stop_;
  Gate gate_;
  TimePoint check_at_ = TimePoint::min(), renew_at_ = TimePoint::min();  // of the token
  bool has_checked_ = false, has_mismatch_ = false;
};

}  // namespace gabion::tiering
