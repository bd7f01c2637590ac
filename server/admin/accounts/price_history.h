// The price list of each month is kept beside its usage, so that a new list changes no past bill:
//
//   prices/2026-12   the list with which a node last started, or entered that month. It holds until the next page
//   prices/0         the first list, for the months before
//
// Thread-safe. References must outlive the tasks.
#pragma once

#include "gateway/billing/bill.h"
#include "gateway/usage/books.h"

namespace gabion::serve {

task<Result<void>> record_prices(gateway::usage::Books& books, Context ctx, const gateway::billing::Prices& prices,
                                 WallMicros now);

// Of a month that is over. `present` stands in if none is recorded, and for a storage class that had no price.
task<Result<gateway::billing::Prices>> recorded_prices(gateway::usage::Books& books, Context ctx, gateway::billing::Month month,
                                                       gateway::billing::Prices present);

}  // namespace gabion::serve
