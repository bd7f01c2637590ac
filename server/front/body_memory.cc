#include "server/front/body_memory.h"

#include <fmt/format.h>

#include "common/text.h"

namespace gabion::serve {

task<Result<std::shared_ptr<void>>> BodyMemory::reserve(Context ctx, gateway::http::BodyMemoryUse use, std::size_t bytes) {
  struct Leases {
    gateway::data::MemoryBudget::Lease text, budget;
  };
  // The budget serves waiters in order, so a request that may never fit would delay all others until its timeout.
  const bool is_text = use == gateway::http::BodyMemoryUse::text;
  if (const std::size_t most = is_text ? texts_.capacity() : budget_.capacity() / 2; bytes > most) {
    co_return Error(Errc::too_large, fmt::format("parsing the request needs {} of memory, and memory.budget allows {}",
                                                 format_size(bytes), format_size(most)));
  }
  const auto leases = std::make_shared<Leases>();
  if (is_text) {
    CO_TRY(leases->text, co_await texts_.acquire(ctx, bytes));
  }
  CO_TRY(leases->budget, co_await budget_.acquire(ctx, bytes));
  co_return std::shared_ptr<void>(leases);
}

}  // namespace gabion::serve
