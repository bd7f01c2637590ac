// The part of the admin API about alarms. Thread-safe; what it is made from outlives it.
#pragma once

#include <functional>
#include <vector>

#include "server/admin/admin_part.h"
#include "server/admin/problem.h"

namespace gabion::remotes {
class Holds;
}

namespace gabion::serve {

class AlarmSetup;
class Courier;

class AlarmsApi final : public AdminPart {
 public:
  struct Needs {
    AlarmSetup& setup;
    Courier& courier;
    remotes::Holds& holds;
    Clock& clock;
    bool has_web_url;
    std::function<std::vector<Problem>()> failures;
    std::function<void()> on_change;
  };
  explicit AlarmsApi(Needs needs) : needs_(std::move(needs)) {}

  AdminRoutes routes() override;
  task<Result<void>> report(Context ctx, ClusterView& view) override;
  task<Result<void>> reseal(Context ctx) override;

 private:
  const Needs needs_;
};

}  // namespace gabion::serve
