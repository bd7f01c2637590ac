// The end of a tier. A recall restores each object and makes it STANDARD once the mover has brought its blocks home. A removed
// tier is then retired. The references outlive the tasks.
#pragma once

#include "maintenance/tiering/ledger.h"

namespace gabion::tiering {

// One pass over the recalled buckets. Takes those off the tier's list that have no object of its class left.
task<Result<void>> recall_once(data::Core& core, Context ctx, Tier tier, std::function<bool()> stopping);

// Once the metadata knows of no block in the tier: empties its folder at the remote, and drops it. Returns whether it has.
task<Result<bool>> retire(data::Core& core, RemoteTiers& remotes, Ledger& ledger, Context ctx, Tier tier);

task<Result<void>> edit_tier(metadata::Metadata& metadata, Context ctx, std::uint64_t id, std::function<void(Tier&)> change);

}  // namespace gabion::tiering
