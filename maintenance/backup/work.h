// What a node's backup work uses. All of it outlives that work, which runs on one thread.
#pragma once

#include <functional>
#include <string>

#include "common/metrics.h"
#include "gateway/data/block_store.h"
#include "maintenance/backup/backups.h"

namespace gabion::backup {

// Gives a backup's configuration: the same bytes as long as nothing changes.
using Snapshots = std::function<task<Result<std::string>>(Context)>;

struct Work {
  Backups& backups;
  metadata::Metadata& metadata;
  gateway::data::BlockStore& blocks;
  gateway::data::KeyStore& keys;
  Clock& clock;
  std::uint32_t self = 0;
  Duration interval{};    // between two flushes
  std::size_t lanes = 1;  // buckets of one backup that are written at once
  std::function<Snapshots(const Definition&)> snapshots;
  Counter& versions;
  Counter& bytes;

  // For one step in the metadata.
  Context soon() const {
    Context ctx;
    ctx.deadline = clock.now() + std::chrono::seconds(15);
    return ctx;
  }
};

// Thread-safe.
using Stopping = std::function<bool()>;

// Returns early when the work is stopping.
inline task<void> rest(Clock& clock, Duration duration, Stopping stopping) {
  constexpr Duration kStep = std::chrono::milliseconds(100);
  for (const TimePoint end = clock.now() + duration; clock.now() < end && !stopping();) {
    co_await clock.sleep(std::min(kStep, end - clock.now()));
  }
}

}  // namespace gabion::backup
