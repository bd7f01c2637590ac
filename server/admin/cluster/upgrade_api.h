// The part of the admin API for rolling upgrades: GET /admin/v1/upgrade and POST /admin/v1/upgrade/finish.
//
// The node that gets the request answers it and asks every node directly. So it works while the leader still runs an older
// program, and never relies on what a node ran a moment ago. Thread-safe; what it is made from must outlive it.
#pragma once

#include <boost/json/object.hpp>

#include "metadata/level.h"
#include "metadata/metadata.h"
#include "server/admin/admin_api.h"
#include "server/admin/operation.h"

namespace gabion::serve {

// Adds what this program is and supports to the answer that a node gives about itself.
void describe_program(boost::json::object& self);

class UpgradeApi {
 public:
  UpgradeApi(metadata::Metadata& metadata, const ClusterControl& control, AskNode ask, Clock& clock)
      : metadata_(metadata), control_(control), ask_(std::move(ask)), clock_(clock) {}

  AdminRoutes routes();

 private:
  struct NodeProgram {
    NodeProgram() = default;
    NodeId node{};
    bool up = false;
    std::string program;
    metadata::Level level_max = 0;
  };
  struct Survey {
    Survey() = default;
    metadata::Level level = 0;
    std::vector<NodeProgram> nodes;  // all that are not out
  };

  AdminResult answer(AdminCall call);
  task<NodeProgram> program_of(Context ctx, NodeId node);
  task<Result<Survey>> survey(Context ctx);
  // Why the level cannot be raised now; empty when it can.
  static std::string obstacle(const Survey& survey);
  static boost::json::object status(const Survey& survey);
  task<Result<boost::json::object>> finish(Context ctx, Survey survey);

  metadata::Metadata& metadata_;
  const ClusterControl& control_;
  const AskNode ask_;
  Clock& clock_;
};

}  // namespace gabion::serve
