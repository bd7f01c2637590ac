#include "metadata/cluster/each_group.h"

#include <utility>

#include "common/for_each_index.h"

namespace gabion::metadata::cluster {

task<Result<void>> for_each_group(std::vector<GroupId> groups, GroupStep step) {
  constexpr std::size_t kGroupsAtOnce = 16;
  const std::size_t count = groups.size();
  return for_each_index(count, kGroupsAtOnce,
                        [groups = std::move(groups), step = std::move(step)](std::size_t i) { return step(groups[i]); });
}

}  // namespace gabion::metadata::cluster
