// The routes of `gabion admin clock`, and CLOCK_JUMPED. What it is given outlives it.
#pragma once

#include <vector>

#include "server/admin/admin_part.h"

namespace gabion::gateway::data {
class TimeKeeper;
}

namespace gabion::serve {

struct AdminOperation;

class ClockApi final : public AdminPart {
 public:
  explicit ClockApi(gateway::data::TimeKeeper& keeper) : keeper_(keeper) {}

  static std::vector<AdminOperation> operations();
  bool serves(std::string_view path) const override;
  task<Result<boost::json::object>> answer(Context ctx, std::string method, std::string path, boost::json::object body) override;
  task<Result<void>> report(Context ctx, ClusterView& view) override;

 private:
  gateway::data::TimeKeeper& keeper_;
};

}  // namespace gabion::serve
