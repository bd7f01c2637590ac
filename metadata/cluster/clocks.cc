#include "metadata/cluster/clocks.h"

#include <algorithm>
#include <cstdlib>

namespace gabion::metadata::cluster {

std::optional<std::int64_t> agreed_time(std::vector<std::int64_t> told, std::size_t nodes) {
  std::sort(told.begin(), told.end());
  for (std::size_t first = 0, end = 0; first < told.size(); ++first) {
    while (end < told.size() && told[end] - told[first] <= kUsualDrift) ++end;
    if (2 * (end - first) > nodes) return told[(first + end) / 2];
  }
  return std::nullopt;
}

std::int64_t ahead_of(std::int64_t agreed, const NodeTime& node) {
  const std::int64_t own = node.goes_by + node.own_ahead - agreed;
  if (std::abs(own) <= kUsualDrift) return 0;
  // A correction that is good stays as it is, so that time does not jump with every heartbeat.
  return std::abs(node.goes_by - agreed) <= kUsualDrift ? node.own_ahead : own;
}

}  // namespace gabion::metadata::cluster
