// Simulated drives of one node, with segments so small that compaction has work all the time.
#pragma once

#include <memory>
#include <vector>

#include "ring/ring.h"
#include "tests/support/sim/sim_drive.h"

namespace gabion::test {

inline std::vector<std::unique_ptr<sim::SimDrive>> small_drives(sim::SimWorld& world, std::size_t count) {
  chunkserver::DriveOptions small;
  small.segment_bytes = 64 * KiB;
  small.batch_bytes = 32 * KiB;
  small.compact_garbage = 0.1;
  std::vector<std::unique_ptr<sim::SimDrive>> out;
  for (std::size_t i = 0; i < count; ++i) {
    out.push_back(std::make_unique<sim::SimDrive>(world, small));
    GABION_CHECK(out.back()->open().has_value(), "a fresh drive opens");
  }
  return out;
}

inline std::vector<ring::Drive> ring_drives(const std::vector<std::unique_ptr<sim::SimDrive>>& drives) {
  std::vector<ring::Drive> out;
  for (const auto& drive : drives) out.push_back({drive->identity.drive, 1, {"node"}});
  return out;
}

inline bool has(sim::SimDrive& drive, const chunkserver::ShardKey& key) {
  const auto found = drive.index.find(key, ReadMode::wait);
  return found && found->has_value();
}

}  // namespace gabion::test
