// Inventories has the lists written that buckets want of their objects. Every node runs one, and each list is written by one
// of them: soon after it was configured, then every day, or every week from Sunday on (UTC). How far a list is stands in a
// record of group 0, so that another node goes on when one stops or dies. Thread-safe, but for start() and stop(); everything
// handed in outlives it.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "common/periodic.h"
#include "common/metrics.h"
#include "common/rng.h"
#include "gateway/reports/inventory_list.h"
#include "gateway/upkeep/claims.h"

namespace gabion::gateway::reports {

class Inventories final : public Periodic {
 public:
  struct InventoriesOptions {
    std::uint32_t node = 0;
    WallMicros day = 86'400'000'000;  // shorter ones are for trials
    OpaqueIds version_ids = {};
    std::uint64_t entries_per_second = 50'000;  // listed; 0: no limit
    std::size_t file_bytes = 8 * MiB;
  };
  Inventories(metadata::Metadata& metadata, Clock& clock, Rng& rng, Deliver deliver, InventoriesOptions options);

  void add_to(MetricsRegistry& registry) const;
  // What start() does now and then.
  task<Result<void>> look_for_lists(Context ctx);

 private:
  struct Wanted {
    metadata::Bucket bucket;
    s3::Inventory inventory;
  };
  using AllWanted = std::map<std::string, Wanted, std::less<>>;  // by the names of their records

  task<Result<void>> step(Context ctx) override;
  task<bool> has_news(Context ctx);
  task<Result<AllWanted>> find_wanted(Context ctx);
  bool is_due(std::string_view name, const s3::Inventory& inventory) const;
  task<Result<void>> write_list(Context ctx, std::string name, Wanted wanted);
  task<Result<void>> keep(Context ctx, std::string name, const ListProgress& progress, bool advanced);
  task<Result<void>> forget_others(Context ctx, const AllWanted& wanted);

  metadata::Metadata& metadata_;
  Clock& clock_;
  Rng& rng_;
  const Deliver deliver_;
  const InventoriesOptions options_;
  // On the executor of start().
  data::RateLimit limit_;
  upkeep::Claims claims_;
  metadata::ChangePosition directory_;
  TimePoint next_look_ = TimePoint::min();
  Counter lists_, failures_;
};

}  // namespace gabion::gateway::reports
