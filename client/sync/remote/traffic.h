// Traffic limits and counts the bytes of all folders together. Thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <mutex>

#include "common/clock.h"

namespace gabion::sync::remote {

enum class Direction { up, down };

class Traffic {
 public:
  explicit Traffic(const Clock& clock) : clock_(clock) {}

  // 0: no limit. It applies at once, also to transfers in progress. The listing and the feed are counted but never delayed.
  void set_limit(Direction direction, std::uint64_t bytes_per_second);
  // Of the bodies of requests or responses, since the start.
  std::uint64_t bytes(Direction direction) const;

  void count(Direction direction, std::uint64_t bytes);
  // How much of `wanted` to transfer in one piece, so that transfers take turns several times a second.
  std::size_t portion(Direction direction, std::size_t wanted) const;
  // Returns when it is the turn of these bytes, or as soon as `sleep` returns false.
  void await_turn(Direction direction, std::uint64_t bytes, const std::function<bool(Duration)>& sleep);

 private:
  struct Flow {
    std::uint64_t bytes = 0;
    std::uint64_t limit = 0;
    TimePoint booked_until;
  };

  Flow& flow(Direction direction) { return flows_[static_cast<std::size_t>(direction)]; }
  const Flow& flow(Direction direction) const { return flows_[static_cast<std::size_t>(direction)]; }

  const Clock& clock_;
  mutable std::mutex mutex_;
  std::array<Flow, 2> flows_;
};

}  // namespace gabion::sync::remote
