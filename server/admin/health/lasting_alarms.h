// Makes AUDIT_LOST and METADATA_MISMATCH outlive a restart, and has the route that ends them. Each node adds what its counters
// gain to a record of group 0. Thread-safe. What it is given outlives it; call stop() before destruction.
#pragma once

#include "common/periodic.h"
#include "maintenance/health/health_records.h"
#include "server/admin/admin_part.h"

namespace gabion::serve {

class LastingAlarms final : public Periodic, public AdminPart {
 public:
  struct Needs {
    metadata::Metadata& metadata;
    Clock& clock;
    const AdminParts& parts;
    std::function<gateway::data::NodeAlarms()> counted;  // by this node since it started
  };
  explicit LastingAlarms(Needs needs);

  task<void> stop() override;

  AdminRoutes routes() override;
  task<Result<void>> report(Context ctx, ClusterView& view) override;
  task<Result<bool>> acknowledge(Context ctx, std::string code) override;

 private:
  AdminResult answer(AdminCall call);
  task<Result<void>> step(Context ctx) override;

  const Needs needs_;
  metadata::RecordFollower& records_;
  gateway::data::NodeAlarms recorded_;  // of `counted`; used by step() alone
};

}  // namespace gabion::serve
