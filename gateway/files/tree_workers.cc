#include "gateway/files/tree_workers.h"

namespace gabion::gateway::files {

struct TreeWorkers::Level {
  Work work;
  std::size_t count = 0, next = 0;
  std::size_t workers = 1;  // the last one to end continues in the level above
  Gate helpers = {};
};

task<Outcome<>> TreeWorkers::run(std::size_t count, Work work) {
  const objects::Standby standby(call_);
  Level level{std::move(work), count};
  co_await work_on(level);
  co_await level.helpers.close();
  co_return outcome_;
}

task<void> TreeWorkers::work_on(Level& level) {
  const Executor executor = co_await asio::this_coro::executor;
  while (level.next < level.count && outcome_) {
    const std::size_t own = level.next++;
    if (spare_ != 0 && level.next < level.count) {
      --spare_;
      ++level.workers;
      spawn(executor, level.helpers, "worker of a recursive operation", work_on(level));
    }
    auto done = co_await level.work(own);
    if (!done && outcome_) outcome_ = std::move(done);
  }
  if (--level.workers != 0) ++spare_;
}

}  // namespace gabion::gateway::files
