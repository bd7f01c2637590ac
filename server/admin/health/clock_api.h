// The routes of `gabion admin clock`, and CLOCK_JUMPED. What it is given outlives it.
#pragma once

#include "server/admin/admin_part.h"

namespace gabion::gateway::data {
class TimeKeeper;
}

namespace gabion::serve {

class ClockApi final : public AdminPart {
 public:
  explicit ClockApi(gateway::data::TimeKeeper& keeper) : keeper_(keeper) {}

  AdminRoutes routes() override;
  task<Result<void>> report(Context ctx, ClusterView& view) override;

 private:
  AdminResult answer(AdminCall call);

  gateway::data::TimeKeeper& keeper_;
};

}  // namespace gabion::serve
