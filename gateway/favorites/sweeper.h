// Sweeper deletes the favorites of deleted users and disks, at its start and then once a day. Every gateway runs one: deleting
// twice does no harm. All that it is given must outlive it.
#pragma once

#include "common/periodic.h"
#include "gateway/favorites/store.h"

namespace gabion::gateway::iam {
class Directory;
}

namespace gabion::gateway::favorites {

class Sweeper final : public Periodic {
 public:
  Sweeper(Store& store, metadata::Metadata& metadata, iam::Directory& directory, Clock& clock);

 private:
  Context step_context() const;
  task<Result<void>> step(Context) override { return sweep(); }
  // Keeps the pages that it cannot judge, and returns the last such error.
  task<Result<void>> sweep();
  task<Result<void>> erase_if_orphaned(std::string page);

  Store& store_;
  metadata::Metadata& metadata_;
  iam::Directory& directory_;
  Clock& clock_;
};

}  // namespace gabion::gateway::favorites
