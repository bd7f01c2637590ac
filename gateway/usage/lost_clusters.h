// A recovered cluster has the usage history of the lost one. The restored buckets are new ones, whose sums begin at zero, so the
// page lost/TIME keeps the last sums of the old ones, and a report adds them to every later border.
#pragma once

#include <string>
#include <vector>

#include "gateway/usage/books.h"
#include "gateway/usage/pages.pb.h"

namespace gabion::gateway::usage {

// Each recovery adds this to the bucket ids in the pages that it restores. So they keep their order, and no new bucket has one.
inline constexpr metadata::BucketId kLostBucketOffset = metadata::kDiskBit << 1;
// The id that the bucket had in its own cluster.
constexpr metadata::BucketId original_bucket_id(metadata::BucketId id) { return id % kLostBucketOffset; }

// A StockPage whose buckets have sums, and no bytes or objects.
std::string lost_page(WallMicros time);

// All such pages, the newest first. `books` must outlive the task.
task<Result<std::vector<StockPage>>> read_lost_stock(Books& books, Context ctx);
// Gives the page the sums of those that ended before `border`.
void add_lost_stock(const std::vector<StockPage>& lost, WallMicros border, StockPage& page);

}  // namespace gabion::gateway::usage
