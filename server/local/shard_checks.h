// ShardChecks has the drives that may lack shards, as after a crash or an absence, compared with the metadata. It keeps their
// progress (cluster/check_progress.h). For the background executor.
#pragma once

#include "common/backoff.h"
#include "server/local/node_base.h"

namespace gabion::serve {

class ShardChecks final : public Periodic {
 public:
  struct Search {
    std::set<DriveId> drives;
    CheckProgress from;
    std::function<bool()> stopping;
    std::function<task<void>(std::uint64_t last)> reached;  // thread-safe
  };
  // Queues the repair of what is missing.
  using Searcher = std::function<task<Result<void>>(Search)>;
  ShardChecks(NodeBase& node, Searcher searcher);

  // Waits for a moment, so that a small store does not report unknown redundancy after every crash.
  task<void> wait_for_first_check();

 private:
  task<Result<void>> step(Context) override;
  task<Result<void>> complete_drives();

  NodeBase& node_;
  const Searcher searcher_;
  Backoff backoff_;
};

}  // namespace gabion::serve
