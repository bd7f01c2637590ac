// Estimates whether what a job restores fits on the drives. The arguments outlive the task.
#pragma once

#include <map>
#include <string>

#include "maintenance/backup/repository/reader.h"
#include "maintenance/backup/restore/shared_contents.h"
#include "maintenance/backup/restore/snapshot.pb.h"
#include "maintenance/backup/restore/tracker.h"

namespace gabion::backup::restore {

// The sizes of one bucket's versions, by storage class. A plain value.
class BucketSizes {
 public:
  void count(const repository::Entry& entry);
  bool has_tiered() const { return has_tiered_; }
  void add_to(Progress& progress) const;

 private:
  ClassSize& size_of(const std::string& storage_class);

  std::map<std::string, ClassSize> classes_;
  SharedContents contents_;
  bool has_tiered_ = false;
};

// After the survey. Sets Progress.space, and notes what the operator has to do.
task<Result<void>> estimate_space(const Services& services, Tracker& tracker, const Snapshot& snapshot);

// The command that defines a remote class of the snapshot in this cluster.
std::string class_command(const Snapshot& snapshot, const std::string& storage_class);

}  // namespace gabion::backup::restore
