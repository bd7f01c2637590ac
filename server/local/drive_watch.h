// DriveWatch gives up drives that have failed, lets them go so that they can be unmounted, and takes drives into service again,
// also those that were absent at the start. For the background executor.
#pragma once

#include "server/local/node_base.h"

namespace gabion::serve {

class DriveWatch final : public Periodic {
 public:
  // `returned` is called when a drive serves again.
  DriveWatch(NodeBase& node, std::function<void()> returned)
      : Periodic(node.clock, {"drives", "", std::chrono::seconds(2)}), node_(node), returned_(std::move(returned)) {}

  // Why only a restart can help (liveness.h), or nullptr. Thread-safe.
  const char* failure() const { return failure_; }
  // Tells the node's other parts that the drive has gone down, returned or been lost.
  task<void> follow_drive(LocalDrive& drive);
  // Periodic work of its own, as opening a drive takes long. A drive returns at the second call that finds it.
  task<Result<void>> retry_absent_drives();

 private:
  task<Result<void>> step(Context) override;
  std::string final_problem(const LocalDrive& drive) const;
  task<void> let_lost_drives_go();
  task<void> note_if_away(LocalDrive& drive);
  std::vector<DriveId> absent_drives() const;
  task<void> adopt_if_back(std::string path);

  NodeBase& node_;
  const std::function<void()> returned_;
  std::atomic<const char*> failure_{nullptr};
  // Of each path at the last attempt. A drive whose size changes is still being copied there.
  std::map<std::string, std::uint64_t> sizes_;
};

}  // namespace gabion::serve
