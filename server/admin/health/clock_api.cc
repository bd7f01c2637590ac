#include "server/admin/health/clock_api.h"

#include <fmt/format.h>

#include <cstdlib>

#include "common/span_text.h"
#include "common/text.h"
#include "maintenance/health/time_keeper.h"
#include "server/admin/admin_api.h"
#include "server/admin/cluster_view.h"
#include "server/admin/health/health_documents.h"
#include "server/admin/operation.h"

namespace gabion::serve {

AdminRoutes ClockApi::routes() {
  const auto run = [this](AdminCall call) { return answer(std::move(call)); };
  return {{operation_of(doc::kGetClock), run}, {operation_of(doc::kAcceptClock), run}};
}

AdminResult ClockApi::answer(AdminCall call) {
  if (call.sent.method == "POST") CO_CHECK(co_await keeper_.accept(call.ctx));
  const TimeJudge& judge = keeper_.clock().judge();
  const TimeJudge::Reading reading = keeper_.clock().reading();
  const std::uint64_t behind = judge.behind(reading) / 1'000'000;
  co_return doc::write(doc::ClockStatus{{reading.wall}, {judge.believed(reading)}, judge.jump(reading) != 0, behind});
}

task<Result<void>> ClockApi::report(Context, ClusterView& view) {
  const TimeJudge::Reading reading = keeper_.clock().reading();
  const std::int64_t jump = keeper_.clock().judge().jump(reading);
  if (jump == 0) co_return Result<void>();
  const char* const effect = jump > 0 ? "ahead; nothing is deleted or unlocked by it until it has lasted for a day"
                                      : "back; writes that need a default retention are rejected";
  view.reported.push_back({Health::warn, "CLOCK_JUMPED",
                           fmt::format("the clock says {}, which is {} {}", iso_date(reading.wall),
                                       span_text(static_cast<std::uint64_t>(std::abs(jump)) / 1'000'000), effect),
                           "correct the clocks; if the time is right: gabion admin clock accept"});
  co_return Result<void>();
}

}  // namespace gabion::serve
