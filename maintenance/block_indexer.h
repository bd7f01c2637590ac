// BlockIndexer completes the block index of every group after an upgrade to kLevelBlockIndex. It works on the leader of group 0.
// The groups store the progress, so another leader continues it. Thread-safe. Call stop() before destruction.
#pragma once

#include <atomic>
#include <functional>

#include "common/background.h"
#include "common/metrics.h"
#include "metadata/metadata.h"

namespace gabion::gateway::data {

// Commits one IndexBlocks command. Returns whether more are needed.
task<Result<bool>> index_next_blocks(metadata::Metadata& metadata, Context ctx, metadata::GroupId group, std::uint64_t epoch,
                                     std::uint32_t limit);

class BlockIndexer {
 public:
  BlockIndexer(metadata::Metadata& metadata, Clock& clock, std::function<bool()> leads);

  void start(const Executor& executor);
  task<void> stop() { return background_.stop(); }
  void add_to(MetricsRegistry& registry) const;

 private:
  task<void> cycle();
  // These return whether the work is complete.
  task<Result<bool>> index_all(Context ctx);
  task<Result<bool>> index_group(Context ctx, metadata::GroupId group);
  task<Result<bool>> may_work(Context ctx);

  metadata::Metadata& metadata_;
  Clock& clock_;
  const std::function<bool()> leads_;
  Background background_;
  std::atomic<bool> complete_{false};
  TimePoint checked_at_;
  bool failing_ = false;
};

}  // namespace gabion::gateway::data
