// MetadataCopies decides which drives of a node hold its metadata. Others get a copy in place of one that is absent, sick, full
// or draining, and data drives give theirs up once the node has drives for metadata only. For the background executor.
#pragma once

#include "server/cluster/drive_choices.h"
#include "server/local/node_base.h"

namespace gabion::serve {

// At the start, before the drives are examined.
std::vector<FoundDrive> found_at_start(const LocalDrives& drives);
// After the checks for a drive that was put back, which a data drive's newer mark would hide. Before the metadata is opened,
// which copies it to every drive that is to hold it.
Result<void> choose_metadata_drives(NodeBase& node, const GetEnv& getenv);
// Whether enough drives know which ones were left behind for the node to store anything.
bool has_drive_quorum(const NodeBase& node);

class MetadataCopies final : public Periodic {
 public:
  explicit MetadataCopies(NodeBase& node) : Periodic(node.clock, {"metadata-copies", "", std::chrono::seconds(1)}), node_(node) {}
  task<void> stop() override;

  // Tells the drives which of them lack the log, and sets the copy policy. Gives a drive that should get a further copy.
  task<LocalDrive*> review_metadata_copies();
  // The log goes on without a drive. Thread-safe.
  task<void> left_behind();

 private:
  task<Result<void>> step(Context) override;
  LocalDrive* plan_metadata_copies();
  task<Result<void>> add_metadata_drive(LocalDrive& drive);
  task<void> release_removed_drive();
  task<void> release_data_drives();
  task<void> release(LocalDrive& drive, std::vector<LocalDrive*> keepers, std::string kind);
  task<Result<void>> release_data_drive(LocalDrive& drive, std::vector<LocalDrive*> keepers);

  NodeBase& node_;
  std::set<DriveId> seen_;  // in the cluster's state, at some time
  Gate late_writes_;
};

}  // namespace gabion::serve
