// SickDrives lets a node serve around drives that are slow, read-only or hung (cluster/drive_monitor.h), or whose index is being
// rebuilt. For the background executor.
#pragma once

#include "server/cluster/drive_monitor.h"
#include "server/local/node_base.h"

namespace gabion::serve {

class SickDrives final : public Periodic {
 public:
  // `recovered` is called when a drive is well again.
  SickDrives(NodeBase& node, std::function<void()> recovered);
  task<void> stop() override;

 private:
  task<Result<void>> step(Context) override;
  void continue_index_rebuilds();
  task<void> rebuild_index(LocalDrive& drive);

  NodeBase& node_;
  const std::function<void()> recovered_;
  DriveMonitor monitor_{node_.drives, node_.clock};
  TimePoint looked_ = node_.clock.now(), awake_since_ = looked_;
  std::uint64_t retries_ = 0;
  Gate rebuilds_;
};

}  // namespace gabion::serve
