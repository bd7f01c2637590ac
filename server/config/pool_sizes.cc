#include "server/config/pool_sizes.h"

#include <algorithm>

#include "server/config/threads.h"

namespace gabion::serve {

PoolSizes pool_sizes(const Config& config) {
  const std::size_t cores = config.threads != 0 ? config.threads : usable_processors();
  const std::size_t drives = std::max<std::size_t>(config.drives.size(), 1);
  PoolSizes sizes;
  sizes.requests = cores;
  // With few cores the committer is not the limit, and changing threads would only cost time.
  sizes.appliers = cores < 4 ? 0 : std::min<std::size_t>(cores / 2, 16);
  sizes.readers = std::clamp<std::size_t>(2 * cores / drives, 4, 32);
  // One drive serves all reads of a group's state.
  sizes.metadata_readers = std::clamp<std::size_t>(2 * cores, 4, 64);
  sizes.moving = std::clamp<std::size_t>(std::min(cores / 2, drives), 1, 8);
  return sizes;
}

}  // namespace gabion::serve
