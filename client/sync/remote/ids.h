// Ids makes node ids and the tokens of operations: a random prefix and a counter, so that those of one session are neighbors in
// the indexes of the server and the client. Thread-safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>

#include "common/bytes.h"
#include "common/rng.h"

namespace gabion::sync::remote {

class Ids {
 public:
  explicit Ids(Rng& rng) : prefix_(rng.next()), counter_(rng.next() / 2) {}

  // 16 bytes.
  std::string next() {
    std::string id;
    append_be64(id, prefix_);
    append_be64(id, counter_++);
    return id;
  }

 private:
  const std::uint64_t prefix_;
  std::atomic<std::uint64_t> counter_;
};

}  // namespace gabion::sync::remote
