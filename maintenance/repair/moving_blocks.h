// MovingBlocks bounds the bytes of the blocks that a node repairs or moves at once. The bound is a part of the memory budget, and
// shrinks with the pace's share, so that clients find shorter queues at the drives. Callers are admitted in order of arrival.
// Thread-safe. It outlives its slots, and the tasks that wait for one.
#pragma once

#include <deque>
#include <memory>
#include <mutex>

#include "common/async.h"
#include "common/pace.h"

namespace gabion::gateway::data {

class MovingBlocks {
 public:
  // The right to work on one block, until it is destroyed.
  using Slot = std::shared_ptr<void>;

  MovingBlocks(const Pace& pace, std::size_t memory_budget);

  task<Slot> enter(std::size_t bytes);
  // How many blocks of full size may be moved at once now.
  double limit() const;

 private:
  struct Waiter {
    std::size_t bytes = 0;
    std::shared_ptr<Event> admitted;
  };

  void leave(std::size_t bytes);

  const Pace& pace_;
  const std::size_t most_;
  std::mutex mutex_;
  std::size_t bytes_ = 0;
  std::deque<Waiter> waiting_;
};

}  // namespace gabion::gateway::data
