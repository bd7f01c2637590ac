// The routes of `gabion admin compact`. The node that is asked passes the request on to all chunk servers. What it is given
// outlives it.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "metadata/metadata.h"
#include "server/admin/admin_api.h"
#include "server/admin/admin_part.h"

namespace gabion::serve {

class CompactApi final : public AdminPart {
 public:
  struct NodeState {
    bool running = false;
    std::uint64_t reclaimable_bytes = 0;
    std::vector<std::string> skipped_drives;
  };
  struct Needs {
    metadata::Metadata& metadata;
    NodeId self{};
    AskNode ask;
    std::function<task<Result<NodeState>>(bool start)> compact;  // the drives of this node
  };
  explicit CompactApi(Needs needs) : needs_(std::move(needs)) {}

  AdminRoutes routes() override;

 private:
  AdminResult answer(AdminCall call);
  task<Result<NodeState>> ask_node(Context ctx, NodeId node, std::string method);

  const Needs needs_;
};

}  // namespace gabion::serve
