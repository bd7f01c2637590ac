#include "common/rocks/thread_pools.h"

#include <rocksdb/env.h>

#include <algorithm>

namespace gabion {

void size_rocks_thread_pools(bool is_any_drive_stalling) {
  constexpr int kThreadsMax = 256;
  rocksdb::Env& env = *rocksdb::Env::Default();
  for (const auto pool : {rocksdb::Env::HIGH, rocksdb::Env::LOW}) {
    const int threads = env.GetBackgroundThreads(pool);
    const int waiting = static_cast<int>(env.GetThreadPoolQueueLen(pool));
    const int wanted = is_any_drive_stalling ? std::min(threads + waiting, kThreadsMax) : 1;
    if (wanted != threads) env.SetBackgroundThreads(wanted, pool);
  }
}

}  // namespace gabion
