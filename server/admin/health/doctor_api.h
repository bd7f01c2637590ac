// The part of the admin API behind `gabion admin doctor`. The leader asks every node for its setup and evaluates checklist.h.
// Thread-safe; what it is made from outlives it.
#pragma once

#include <functional>

#include "server/admin/admin_api.h"
#include "server/admin/admin_part.h"
#include "server/admin/health/checklist.h"
#include "server/admin/health/class_users.h"

namespace gabion::backup {
class Backups;
}

namespace gabion::serve {

class DoctorApi final : public AdminPart {
 public:
  struct Needs {
    ClusterControl& control;
    AskNode ask;
    backup::Backups& backups;
    Clock& clock;
    std::function<doc::NodeSetup()> setup;  // of this node, without the time; thread-safe, and does not block
    metadata::Metadata& metadata;
    const gateway::iam::Directory& tenants;
    std::uint64_t day_seconds = 86400;  // as in lifecycle rules
  };
  explicit DoctorApi(Needs needs) : needs_(std::move(needs)) {}

  AdminRoutes routes() override;

 private:
  AdminResult answer(AdminCall call);
  doc::NodeSetup own_setup() const;
  task<SurveyedNode> survey_node(Context ctx, NodeId node);
  task<Result<boost::json::object>> ask_leader(Context ctx, NodeId leader);
  task<Result<boost::json::object>> check_cluster(Context ctx);

  const Needs needs_;
};

}  // namespace gabion::serve
