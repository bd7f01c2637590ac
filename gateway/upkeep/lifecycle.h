// Lifecycle carries out the lifecycle rules of buckets. Every node runs one, and each bucket that has rules is walked through by
// one of them at a time: once a day, soon after midnight (UTC), and when it has got new rules. How far a walk is stands in a
// record of group 0, so that another node goes on when one stops or dies. Thread-safe, but for start() and stop(); everything
// handed in outlives it.
#pragma once

#include <vector>

#include "common/periodic.h"
#include "common/rng.h"
#include "gateway/upkeep/bucket_walk.h"
#include "gateway/upkeep/claims.h"

namespace gabion::gateway::upkeep {

class Lifecycle final : public Periodic {
 public:
  struct LifecycleOptions {
    std::uint32_t node = 0;
    WallMicros day = kDay;       // how long the rules' days are
    WallMicros interval = kDay;  // a walk begins in each of these, counted from 1970
    // For moving versions to other storage classes; nullptr: they stay where they are.
    data::DataStore* data = nullptr;
  };
  Lifecycle(metadata::Metadata& metadata, Clock& clock, Rng& rng, data::Pace& pace, LifecycleOptions options);

  void set_paused(bool paused);
  void add_to(MetricsRegistry& registry) const;

 private:
  task<Result<void>> step(Context ctx) override;
  task<Result<void>> walk_changed(Context ctx);
  task<Result<void>> look_for_work(Context ctx);
  task<Result<void>> walk_if_free(Context ctx, metadata::Bucket bucket);
  bool is_free(const metadata::Bucket& bucket) const;
  Walk next_walk(const metadata::Bucket& bucket) const;
  task<Result<void>> walk_through(Context ctx, metadata::Bucket bucket);
  task<Result<void>> keep(Context ctx, std::string name, const Walk& walk);
  task<Result<void>> forget_others(Context ctx, const std::vector<metadata::Bucket>& buckets);

  metadata::Metadata& metadata_;
  Clock& clock_;
  Rng& rng_;
  data::Pace& pace_;
  const LifecycleOptions options_;
  // On the executor of start().
  Claims claims_;
  metadata::ChangePosition directory_;
  TimePoint next_look_ = TimePoint::min();  // at all buckets
  LifecycleMetrics metrics_;
};

// The last walk through each bucket that has rules, or the one under way, by name. For rules that no walk has begun with,
// one that is `left` and has no start.
task<Result<std::vector<Walk>>> list_walks(Context ctx, metadata::Metadata& metadata, Clock& clock);

}  // namespace gabion::gateway::upkeep
