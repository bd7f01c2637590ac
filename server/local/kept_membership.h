// KeptMembership is this node's membership (cluster/membership.h) while it runs. It follows the cluster's state, with which the
// node finds the others at its next start, and writes each change to the drives. A drive that hangs holds up only that write.
// For the background executor, and before the start for the main thread.
#pragma once

#include "common/periodic.h"
#include "server/cluster/known_state.h"
#include "server/cluster/membership.h"

namespace gabion::serve {

class KeptMembership final : public Periodic {
 public:
  using Disks = std::function<std::vector<Disk*>()>;
  // `writes` may block, and runs one handler at a time. `key` outlives it.
  KeptMembership(Clock& clock, Executor writes, const NodeKey& key, Disks disks);

  Membership& record() { return record_; }
  const Membership& record() const { return record_; }
  std::vector<NodeId> other_nodes() const;
  KnownState& known_state() { return known_state_; }

  // False if the state is not newer.
  bool follow(const metadata::Metadata::VersionedClusterState& current);
  void save_soon();
  task<Result<void>> save();
  task<void> stop() override;

 private:
  task<Result<void>> step(Context) override;

  const Executor writes_;
  const NodeKey& key_;
  const Disks disks_;
  Membership record_;
  KnownState known_state_;
  bool is_changed_ = false;
};

}  // namespace gabion::serve
