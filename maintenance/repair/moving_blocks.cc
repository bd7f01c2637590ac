#include "maintenance/repair/moving_blocks.h"

#include <algorithm>

#include "gateway/data/layout.h"

namespace gabion::gateway::data {
namespace {

constexpr std::size_t kMemoryOfMovingBlock = 32 * MiB;  // its shards, and the block that they make
constexpr std::size_t kMovingMemoryDivisor = 4;
constexpr std::size_t kMovingBlocksMax = 16;

}  // namespace

MovingBlocks::MovingBlocks(const Pace& pace, std::size_t memory_budget)
    : pace_(pace),
      most_(std::clamp<std::size_t>(memory_budget / kMovingMemoryDivisor / kMemoryOfMovingBlock, 1, kMovingBlocksMax)) {}

double MovingBlocks::limit() const { return std::max(1.0, static_cast<double>(most_) * pace_.share(Pace::Work::urgent)); }

task<MovingBlocks::Slot> MovingBlocks::enter(std::size_t bytes) {
  const auto admitted = std::make_shared<Event>();
  {
    const std::lock_guard lock(mutex_);
    waiting_.push_back({bytes, admitted});
  }
  leave(0);
  co_await admitted->wait();
  co_return Slot(nullptr, [this, bytes](void*) { leave(bytes); });
}

void MovingBlocks::leave(std::size_t bytes) {
  const auto room = static_cast<std::size_t>(limit() * kBlockBytes);
  std::vector<std::shared_ptr<Event>> admitted;
  {
    const std::lock_guard lock(mutex_);
    bytes_ -= bytes;
    for (; !waiting_.empty() && bytes_ + waiting_.front().bytes <= room; waiting_.pop_front()) {
      bytes_ += waiting_.front().bytes;
      admitted.push_back(waiting_.front().admitted);
    }
  }
  for (const auto& event : admitted) event->set();
}

}  // namespace gabion::gateway::data
