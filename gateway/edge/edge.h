// Edge is a registered edge cache as the request path sees it. Immutable but for its counters, which are thread-safe.
// See docs/design/edge-caches.md.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "common/address_range.h"

namespace gabion::gateway::edge {

// What this node has counted and not yet stored.
struct Counts {
  std::atomic<std::uint64_t> requests{0};
  std::atomic<std::uint64_t> downloads{0}, download_bytes{0};  // referred to the cache
  std::atomic<std::uint64_t> fills{0}, fill_bytes{0};          // of those, the ones that the cache lacked
};

struct Edge {
  std::string secret;  // makes cache keys unguessable
  std::vector<AddressRange> addresses;
  std::string tenant;
  std::uint64_t bucket = 0;  // 0: all of the tenant
  std::uint64_t cache_bytes = 0;
  std::shared_ptr<Counts> counts;
};

}  // namespace gabion::gateway::edge
