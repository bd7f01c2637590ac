// The routes of `gabion admin compact`. The node that is asked passes the request on to all chunk servers. What it is given
// outlives it.
#pragma once

#include <functional>

#include "metadata/metadata.h"
#include "server/admin/admin_api.h"
#include "server/admin/admin_part.h"
#include "server/admin/cluster/cluster_documents.h"

namespace gabion::serve {

class CompactApi final : public AdminPart {
 public:
  struct Needs {
    metadata::Metadata& metadata;
    NodeId self{};
    AskNode ask;
    std::function<task<Result<doc::NodeCompaction>>(bool start)> compact;  // the drives of this node
  };
  explicit CompactApi(Needs needs) : needs_(std::move(needs)) {}

  AdminRoutes routes() override;

 private:
  AdminResult answer(AdminCall call);
  task<Result<doc::NodeCompaction>> ask_node(Context ctx, NodeId node, std::string method);

  const Needs needs_;
};

}  // namespace gabion::serve
