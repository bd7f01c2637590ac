// PriceRecorder records the configured price list at the start and in each new month (admin/accounts/price_history.h).
#pragma once

#include "common/periodic.h"
#include "gateway/billing/prices.h"
#include "gateway/usage/books.h"

namespace gabion::serve {

class PriceRecorder final : public Periodic {
 public:
  PriceRecorder(const gateway::billing::Prices& prices, gateway::usage::Books& books, Clock& clock)
      : Periodic(clock, {"prices", "cannot record the price list", std::chrono::milliseconds(500)}),
        prices_(prices),
        books_(books),
        clock_(clock) {}

 private:
  task<Result<void>> step(Context) override;

  const gateway::billing::Prices& prices_;
  gateway::usage::Books& books_;
  Clock& clock_;
  WallMicros recorded_until_ = 0;
};

}  // namespace gabion::serve
