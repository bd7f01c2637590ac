// The expiry index: one row for each current version with Version.delete_at_us, in the order of time.
//
// The time in a row's key is never before Totals.order, which rises with every new row. So a reader that remembers the order
// knows how far back new rows can be, and need not step over the tombstones of those that it has dealt with.
#pragma once

#include "metadata/state/apply.h"

namespace gabion::metadata::apply {

// The version is, or is about to be, the current one. Fills in its sweep_at_us.
void index_expiry(Transaction& tx, const Step& step, BucketId bucket, std::string_view key, Version& version);
void unindex_expiry(Transaction& tx, BucketId bucket, std::string_view key, const Version& version);

}  // namespace gabion::metadata::apply
