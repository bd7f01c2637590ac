// Arithmetic on the sums of stock pages. Pure.
#pragma once

#include <string_view>

#include "common/clock.h"
#include "gateway/usage/pages.pb.h"

namespace gabion::gateway::usage {

unsigned __int128 byte_us_of(const StoredClass& stored);
void set_byte_us(StoredClass& stored, unsigned __int128 sum);
// An empty one if there is none.
const StoredBucket& bucket_in(const StockPage& page, std::uint64_t bucket);
const StoredClass& class_in(const StoredBucket& bucket, std::string_view name);

// The page as it is at a later moment if nothing changes.
StockPage carried_forward(StockPage page, WallMicros at);

// The page of a moment between two pages: one that was left out because nothing had changed, or because the cluster was down.
// It is exact for a bucket that changed only before that moment or only after it. The sums never fall as `at` grows.
StockPage stock_between(const StockPage& earlier, const StockPage& later, WallMicros at);

// What was stored between a page's moment and its reading counts against its sums, which may so fall below those of the page
// before. This raises them, so that no period has less than nothing.
void raise_to(const StockPage& earlier, StockPage& page);

}  // namespace gabion::gateway::usage
