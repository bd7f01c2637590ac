// What is stored, by bucket, at a moment: over all groups of the metadata and all who wrote it.
#pragma once

#include "gateway/usage/pages.pb.h"
#include "metadata/metadata.h"

namespace gabion::gateway::usage {

// conflict: keys are just going from one group to another. Numbers of deleted buckets are in it for two months.
task<Result<StockPage>> take_stock(metadata::Metadata& metadata, Context ctx, WallMicros at);

// The page as it is at a later moment if nothing changes. No sum exceeds that in `limit`, a page that is later still.
StockPage carried_forward(StockPage page, WallMicros at, const StockPage& limit = {});
unsigned __int128 byte_us_of(const StoredClass& stored);

}  // namespace gabion::gateway::usage
