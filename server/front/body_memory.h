// BodyMemory takes the memory for parsed request bodies (gateway/http/parsed_body.h) from the node's memory budget.
//
// Texts are held for as long as clients take to send them, so together they get at most a quarter of the budget. Slow or
// unauthenticated clients then cannot block uploads and downloads, and a request that holds its text can always get its tree,
// which may take up to half. Thread-safe. `budget` must outlive it; call close() before destruction.
#pragma once

#include <memory>

#include "gateway/data/memory.h"
#include "gateway/http/exchange.h"

namespace gabion::serve {

class BodyMemory {
 public:
  BodyMemory(gateway::data::MemoryBudget& budget, Clock& clock, Duration timeout)
      : budget_(budget), texts_(clock, budget.capacity() / 4, timeout) {}

  // As gateway::http::ReserveMemory.
  task<Result<std::shared_ptr<void>>> reserve(Context ctx, gateway::http::BodyMemoryUse use, std::size_t bytes);
  task<void> close() { return texts_.close(); }

 private:
  gateway::data::MemoryBudget& budget_;
  gateway::data::MemoryBudget texts_;  // only a limit: each lease has a counterpart in budget_
};

}  // namespace gabion::serve
