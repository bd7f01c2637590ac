// WriteSamples counts the writes of objects that a group is asked for, and keeps the keys of some recent ones. Thread-safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <mutex>
#include <string>
#include <vector>

#include "metadata/records.pb.h"

namespace gabion::metadata {

class WriteSamples {
 public:
  void note(const Command& command);

  struct Taken {
    std::uint64_t writes = 0;
    std::vector<std::string> rows;  // a bucket's id and a key each, ascending
  };
  // Since the last call.
  Taken take();

 private:
  std::atomic<std::uint64_t> writes_{0};
  std::mutex mutex_;
  // Guarded by mutex_.
  std::uint64_t taken_ = 0;
  std::deque<std::string> rows_;
};

}  // namespace gabion::metadata
