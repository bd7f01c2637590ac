// `serve --replace`. The start formats the new drives. The node then asks the leader for the change that `gabion admin drive
// replace` makes, so the same checks apply, and repeats what was refused, as the nodes and drives that the rebuild needs may
// return.
#pragma once

#include "common/backoff.h"
#include "server/admin/admin_api.h"
#include "server/local/node_base.h"

namespace gabion::serve {

// Before the metadata is opened, so that a new drive that is to hold a part of it is brought up to date with the others. Blocks.
Result<void> format_replacements(NodeBase& node, std::vector<OpenDrive> replacements, const GetEnv& getenv);

// For the background executor.
class Replacements final : public Periodic {
 public:
  Replacements(NodeBase& node, AdminAnswers& api);

 private:
  task<Result<void>> step(Context) override;
  task<Result<void>> place_replacement(DriveId id, std::string path);

  NodeBase& node_;
  AdminAnswers& api_;
  std::map<DriveId, std::string> waiting_;
  Backoff backoff_;
};

}  // namespace gabion::serve
