// Sheets are what the meter counts on: plain bytes, each to become one page of the books. A node has them in memory that
// outlives its process, so that the next run writes down what a killed one had counted, at no cost to requests.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "common/result.h"

namespace gabion::gateway::usage {

// All zero: a free one. The process may end between any two stores, so whatever says that something is there is stored last.
struct Sheet {
  struct Name {
    void set(std::string_view text) { size = static_cast<std::uint8_t>(text.copy(bytes.data(), bytes.size())); }
    std::string get() const { return {bytes.data(), std::min<std::size_t>(size, bytes.size())}; }
    std::array<char, 135> bytes;
    std::atomic<std::uint8_t> size;
  };
  // As BucketTraffic.
  struct alignas(64) Line {
    std::atomic<std::uint64_t> reads, writes, deletes, bytes_in, bytes_out;
    std::uint64_t bucket;
    Name name, tenant;
  };
  static constexpr std::size_t kLines = 64;  // few enough for the page to be stored in the metadata

  std::atomic<std::size_t> used;  // lines; 0: the sheet is free
  std::uint64_t hour;             // 0: not known yet
  Name page;                      // in the books; empty: not decided yet
  std::array<Line, kLines> lines;
};

// Owns its sheets. Used by one thread at a time.
class SheetMemory {
 public:
  virtual ~SheetMemory() = default;
  // Those that an earlier run has left, as they were.
  virtual std::vector<Sheet*> inherited() = 0;
  // A free one more; nullptr: there is no room.
  virtual Sheet* add() = 0;
};

// POSIX shared memory, which lasts until the machine is restarted. `owner` names the node among all on this machine. It is
// removed with this object when all sheets are free. Fails when another process or user has it.
Result<std::unique_ptr<SheetMemory>> open_shared_sheets(std::string_view owner);

}  // namespace gabion::gateway::usage
