#include "server/storage/price_recorder.h"

#include "common/calendar.h"
#include "common/log.h"
#include "server/admin/accounts/price_history.h"

namespace gabion::serve {

task<Result<void>> PriceRecorder::step(Context) {
  const WallMicros now = clock_.believed(), month_ends = beginning_of_next_month(now);
  if (month_ends == recorded_until_) co_return Result<void>();
  // A clock that is behind would replace the list of a past month.
  if (clock_.behind() != 0) co_return skipped();
  const auto recorded = co_await record_prices(books_, {.deadline = clock_.now() + std::chrono::seconds(5)}, prices_, now);
  if (recorded) {
    recorded_until_ = month_ends;
    LOG(info, "usage", "recorded the price list of this month");
  } else {
    rest(std::chrono::minutes(1));
  }
  co_return recorded;
}

}  // namespace gabion::serve
