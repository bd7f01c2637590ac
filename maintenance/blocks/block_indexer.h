// BlockIndexer completes the block index of every group that has manifests without rows in it. It works on the leader of group 0.
// It retries a pass that has stopped at a damaged row, and keeps an alarm in group 0 meanwhile.
// The groups store the progress, so another leader continues it. Thread-safe. Call stop() before destruction.
#pragma once

#include <atomic>
#include <functional>
#include <set>

#include "common/metrics.h"
#include "common/periodic.h"
#include "maintenance/blocks/share.h"
#include "maintenance/health/health_records.h"
#include "metadata/metadata.h"

namespace gabion::gateway::data {

// Commits one IndexBlocks command. Returns whether more are needed.
task<Result<bool>> index_next_blocks(metadata::Metadata& metadata, Context ctx, metadata::GroupId group, std::uint64_t epoch,
                                     std::uint32_t limit, std::uint64_t job = 0);

struct IndexRewrite {
  metadata::Metadata& metadata;
  Clock& clock;
  std::uint64_t job = 0;
  Share share;
  std::function<task<bool>()> may_continue;
};
// Has every group write its index again, once for all workers of a job, so that no row is missing.
// Returns the groups that cannot, because their drives are full or a row is damaged.
task<Result<std::set<metadata::GroupId>>> rewrite_block_index(Context ctx, IndexRewrite rewrite);

class BlockIndexer final : public Periodic {
 public:
  BlockIndexer(metadata::Metadata& metadata, Clock& clock, std::function<bool()> leads);

  void add_to(MetricsRegistry& registry) const;

 private:
  task<Result<void>> step(Context ctx) override;
  // These return whether the work is complete.
  task<Result<bool>> index_all(Context ctx);
  task<Result<bool>> index_group(Context ctx, metadata::GroupId group);
  task<Result<bool>> may_work(Context ctx);
  task<Result<void>> set_alarm(Context ctx, std::string message);  // empty: none

  metadata::Metadata& metadata_;
  Clock& clock_;
  const std::function<bool()> leads_;
  metadata::RecordFollower& alarms_ = metadata_.follower();
  std::atomic<bool> complete_{false};
  TimePoint checked_at_;
};

}  // namespace gabion::gateway::data
