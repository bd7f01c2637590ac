// ReadTiming learns how long clients wait for shards that are not in memory, and decides which late reads are hedged. A hedge
// reads k shards in place of one, so on busy drives it makes further reads late: hedges have a budget. Thread-safe.
#pragma once

#include <array>
#include <map>
#include <mutex>

#include "common/bytes.h"
#include "common/clock.h"
#include "common/ids.h"

namespace gabion::gateway::data {

class ReadTiming {
 public:
  static constexpr int kReadsPerHedge = 100;
  static constexpr int kHedgesSaved = 4;

  ReadTiming(Duration least, Duration most) : least_(least), most_(most) {}

  void learn(const DriveId& drive, std::size_t bytes, Duration latency);
  // After which a read is late: a little over what nearly all recent ones of its size took.
  Duration delay(std::size_t bytes) const;
  // For a late read. A drive that answers nothing, and a read that seems stuck, need no budget.
  bool take_hedge(const DriveId& drive, std::size_t bytes, TimePoint started, TimePoint now);
  // The recent average of large reads; zero until there was one.
  Duration large_latency() const;

 private:
  struct OfSize {
    Duration p99 = std::chrono::milliseconds(100);  // patient until enough was learnt
    Duration average{0};
    int credit = kHedgesSaved * kReadsPerHedge;
  };
  static std::size_t size_class(std::size_t bytes) { return bytes > 512 * KiB ? 1 : 0; }

  const Duration least_, most_;
  mutable std::mutex mutex_;
  std::array<OfSize, 2> sizes_;
  std::map<DriveId, TimePoint> silent_since_;  // drives that have not answered since a read was found late
};

}  // namespace gabion::gateway::data
