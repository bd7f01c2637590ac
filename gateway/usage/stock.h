// What is stored, by bucket, at a moment: over all groups of the metadata and all who wrote it.
#pragma once

#include "gateway/usage/books.h"
#include "gateway/usage/stock_sums.h"
#include "metadata/metadata.h"

namespace gabion::gateway::usage {

// conflict: keys are just going from one group to another. Numbers of deleted buckets are in it for two months.
task<Result<StockPage>> take_stock(metadata::Metadata& metadata, Context ctx, WallMicros at);

// The hours before `end` that have a stock page, ascending.
task<Result<std::vector<std::uint64_t>>> stock_hours(Books& books, Context ctx, std::uint64_t end);
task<Result<StockPage>> read_stock(Books& books, Context ctx, std::uint64_t hour);

}  // namespace gabion::gateway::usage
