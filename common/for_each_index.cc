#include "common/for_each_index.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/async.h"

namespace gabion {

task<Result<void>> for_each_index(std::size_t count, std::size_t width, std::function<task<Result<void>>(std::size_t)> work) {
  std::size_t next = 0;
  Result<void> outcome;
  const auto worker = [&]() -> task<bool> {
    while (next < count && outcome) {
      auto done = co_await work(next++);
      if (!done && outcome) outcome = std::move(done);
    }
    co_return true;
  };
  std::vector<task<bool>> workers;
  workers.reserve(std::min(count, width));
  while (workers.size() < std::min(count, width)) workers.push_back(worker());
  co_await gather(std::move(workers));
  co_return outcome;
}

}  // namespace gabion
