// FrameMemory hands out the memory that compressing writers and decompressing readers hold from their first byte to their last.
// They wait for block memory meanwhile, so together they get a quarter of the budget at most: if they could fill it, all of them
// would wait for each other. Thread-safe. Call close() before destruction.
#pragma once

#include "gateway/data/memory.h"

namespace gabion::gateway::data {

class FrameMemory {
 public:
  struct Grant {
    MemoryBudget::Lease share;   // of the quarter
    MemoryBudget::Lease memory;  // of the budget
  };

  FrameMemory(Clock& clock, MemoryBudget& budget) : budget_(budget), quarter_(clock, budget.capacity() / 4) {}

  // Before any other memory. Waits and fails as MemoryBudget::acquire() does.
  task<Result<Grant>> acquire(Context ctx, std::size_t bytes) {
    Grant grant;
    CO_TRY(grant.share, co_await quarter_.acquire(ctx, bytes));
    CO_TRY(grant.memory, co_await budget_.acquire(ctx, bytes));
    co_return grant;
  }
  task<void> close() { return quarter_.close(); }

 private:
  MemoryBudget& budget_;
  MemoryBudget quarter_;
};

}  // namespace gabion::gateway::data
