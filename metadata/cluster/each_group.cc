#include "metadata/cluster/each_group.h"

#include <algorithm>
#include <utility>

#include "common/async.h"

namespace gabion::metadata::cluster {
namespace {

constexpr std::size_t kGroupsAtOnce = 16;

task<Result<void>> take_groups(const std::vector<GroupId>& groups, std::size_t& next, const GroupStep& step) {
  while (next < groups.size()) {
    const auto done = co_await step(groups[next++]);
    if (done) continue;
    next = groups.size();
    co_return done.error();
  }
  co_return Result<void>();
}

}  // namespace

task<Result<void>> for_each_group(std::vector<GroupId> groups, GroupStep step) {
  std::size_t next = 0;
  const std::size_t count = std::min(kGroupsAtOnce, groups.size());
  std::vector<task<Result<void>>> workers;
  workers.reserve(count);
  for (std::size_t i = 0; i < count; ++i) workers.push_back(take_groups(groups, next, step));
  const auto results = co_await gather(std::move(workers));
  for (const Result<void>& result : results) {
    if (!result) co_return result.error();
  }
  co_return Result<void>();
}

}  // namespace gabion::metadata::cluster
