#include "gateway/limits/group_usage.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "gateway/limits/tallies.h"

namespace gabion::gateway::limits {
namespace {

constexpr std::size_t kUsagePage = 1000;
constexpr std::size_t kRowsPerBucket = 16;  // a guess at the number of its writers

void add_row(GroupUsage::Buckets& buckets, const metadata::BucketUsage& row) {
  Amount amount;
  for (const metadata::ClassUsage& stored : row.classes()) {
    amount += Amount{stored.bytes(), stored.objects(), 0, stored.upload_bytes()};
  }
  buckets[row.bucket()].push_back({row.writer(), amount, row.dividing()});
}

// A writer may be empty, so the position is in the previous bucket. No user id begins with this byte.
metadata::Metadata::UsagePosition just_before(metadata::BucketId bucket) { return {bucket - 1, "\xff"}; }

}  // namespace

task<Result<bool>> GroupUsage::refresh(Context ctx, metadata::Metadata& metadata) {
  CO_TRY(const auto changed, co_await metadata.changed_buckets(ctx, group_, position_));
  Buckets fresh;
  if (changed.known) {
    std::vector<metadata::BucketId> wanted;
    std::ranges::set_union(changed.buckets, dividing_, std::back_inserter(wanted));
    CO_TRY(fresh, co_await read_some(ctx, metadata, wanted));
    for (const metadata::BucketId bucket : wanted) drop(bucket);
  } else {
    CO_TRY(fresh, co_await read_all(ctx, metadata));
    clear();
  }
  take(std::move(fresh));
  position_ = changed.position;
  co_return !changed.known;
}

void GroupUsage::clear() {
  while (!buckets_.empty()) drop(buckets_.begin()->first);
}

void GroupUsage::drop(metadata::BucketId bucket) {
  if (tallies_ != nullptr && buckets_.contains(bucket)) tallies_->remove(group_, bucket);
  buckets_.erase(bucket);
  dividing_.erase(bucket);
}

void GroupUsage::take(Buckets fresh) {
  for (auto& [bucket, rows] : fresh) {
    const Rows& kept = buckets_[bucket] = std::move(rows);
    if (std::ranges::any_of(kept, &Written::dividing)) dividing_.insert(bucket);
    if (tallies_ != nullptr) tallies_->add(group_, bucket, kept);
  }
}

task<Result<GroupUsage::Buckets>> GroupUsage::read_all(Context ctx, metadata::Metadata& metadata) const {
  Buckets all;
  for (metadata::Metadata::UsagePosition after;;) {
    CO_TRY(const auto rows, co_await metadata.usage(ctx, group_, after, kUsagePage));
    for (const metadata::BucketUsage& row : rows) add_row(all, row);
    if (rows.size() < kUsagePage) co_return all;
    after = {rows.back().bucket(), rows.back().writer()};
  }
}

// One page covers all wanted buckets that it reaches; the next one skips to the first that it did not.
task<Result<GroupUsage::Buckets>> GroupUsage::read_some(Context ctx, metadata::Metadata& metadata,
                                                        std::vector<metadata::BucketId> wanted) const {
  Buckets found;
  metadata::Metadata::UsagePosition after;
  for (auto next = wanted.begin(); next != wanted.end();) {
    const bool continued = after.bucket == *next;  // it has more writers than were guessed
    if (!continued) after = just_before(*next);
    const auto left = static_cast<std::size_t>(wanted.end() - next);
    const std::size_t limit = continued ? kUsagePage : std::min(left * kRowsPerBucket, kUsagePage);
    CO_TRY(const auto rows, co_await metadata.usage(ctx, group_, after, limit));
    for (const metadata::BucketUsage& row : rows) {
      if (std::binary_search(next, wanted.end(), row.bucket())) add_row(found, row);
    }
    if (rows.size() < limit) break;
    after = {rows.back().bucket(), rows.back().writer()};
    next = std::lower_bound(next, wanted.end(), after.bucket);
  }
  co_return found;
}

}  // namespace gabion::gateway::limits
