// The part of the admin API about places, with their health findings. Thread-safe; what it is made from outlives it.
#pragma once

#include <vector>

#include "server/admin/admin_part.h"
#include "server/admin/problem.h"

namespace gabion::remotes {
class Places;
}

namespace gabion::serve {

class PlacesApi final : public AdminPart {
 public:
  explicit PlacesApi(remotes::Places& places) : places_(places) {}

  AdminRoutes routes() override;
  task<Result<void>> report(Context ctx, ClusterView& view) override;

 private:
  remotes::Places& places_;
};

// Probes every place, and says which did not answer.
task<Result<std::vector<std::string>>> probe_places(remotes::Places& places, Context ctx, Duration limit);
// For `doctor`: the findings that may be intended, and so are not part of the cluster's health.
task<Result<std::vector<Problem>>> doubtful_places(remotes::Places& places, Context ctx);

}  // namespace gabion::serve
