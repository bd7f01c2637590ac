// The counts of buckets: the sum of the terms of all groups that have any of their keys (metadata/state/counts.h). Each group
// says where its keys end and the next one is asked from there, so a split meanwhile neither adds a term twice nor leaves one
// out. A merge would, so the sum starts again when the table changes.
#include <algorithm>
#include <map>

#include "common/bytes.h"
#include "metadata/cluster/splits.h"
#include "metadata/remote/routed_asking.h"

namespace gabion::metadata {
namespace {

// The terms of a bucket that is being deleted disappear one group at a time, and the rest may be negative.
BucketCount without_negative(const BucketCount& sum) {
  const bool negative = static_cast<std::int64_t>(sum.objects) < 0 || static_cast<std::int64_t>(sum.bytes) < 0;
  return negative ? BucketCount{0, 0, sum.complete} : sum;
}

}  // namespace

task<Result<CountPage>> RoutedMetadata::counts(Context ctx, CountRequest request) {
  std::map<BucketId, BucketCount> sums;
  for (const BucketId bucket : request.buckets) sums.try_emplace(bucket);
  Attempts attempts;
  std::string reached;
  auto held = table();
  for (auto left = sums.begin(); left != sums.end();) {
    if (auto now = table(); now != held) {
      held = std::move(now);
      for (auto& [bucket, sum] : sums) sum = {};
      left = sums.begin();
      reached.clear();
    }
    CountRequest part{{}, std::max(reached, cluster::boundary_at(left->first, {}))};
    for (auto sum = left; sum != sums.end(); ++sum) part.buckets.push_back(sum->first);
    const Table& known = *held;
    const std::vector<GroupId>& owners = known.find(part.range_from).owners;
    Result<CountPage> terms = Error(Errc::moved, "");
    for (std::size_t i = 0; i < owners.size() && has_moved(terms); ++i) terms = co_await group(owners[i]).counts(ctx, part);
    if (has_moved(terms)) {
      CO_CHECK(co_await look_again(ctx, known, attempts));
      continue;
    }
    if (!terms) co_return terms;
    reached = terms->range_to;
    const bool advances = reached.empty() || (reached.size() >= sizeof(BucketId) && reached > part.range_from);
    if (terms->counts.size() != part.buckets.size() || !advances) {
      co_return Error(Errc::corrupt, "a metadata group sent counts that do not match the request");
    }
    auto sum = left;
    for (const BucketCount& term : terms->counts) {
      BucketCount& count = (sum++)->second;
      count = {count.objects + term.objects, count.bytes + term.bytes, count.complete && term.complete};
    }
    left = reached.empty() ? sums.end() : sums.lower_bound(load_be64(reached.data()));
  }
  CountPage page;
  for (const BucketId bucket : request.buckets) page.counts.push_back(without_negative(sums[bucket]));
  co_return page;
}

}  // namespace gabion::metadata
