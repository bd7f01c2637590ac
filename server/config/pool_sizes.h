// How many threads a node starts for each kind of work. All follow from its request threads and its drives.
#pragma once

#include <cstddef>

#include "server/config/config.h"

namespace gabion::serve {

struct PoolSizes {
  std::size_t requests = 0;
  std::size_t appliers = 0;          // of metadata commands; 0: the committer applies them
  std::size_t readers = 0;           // of each data drive
  std::size_t metadata_readers = 0;  // of each metadata drive
  std::size_t moving = 0;            // for rebuilds
};

PoolSizes pool_sizes(const Config& config);

}  // namespace gabion::serve
