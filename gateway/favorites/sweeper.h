// Sweeper deletes the favorites of deleted users and disks, at its start and then once a day. Every gateway runs one: deleting
// twice does no harm. All that it is given must outlive it.
#pragma once

#include "common/background.h"
#include "gateway/favorites/store.h"

namespace gabion::gateway::iam {
class Directory;
}

namespace gabion::gateway::favorites {

class Sweeper {
 public:
  Sweeper(Store& store, metadata::Metadata& metadata, iam::Directory& directory, Clock& clock);

  void start(const Executor& executor);
  task<void> stop() { return background_.stop(); }

 private:
  Context step_context() const;
  task<void> run_cycle();
  // Keeps the pages that it cannot judge, and returns the last such error.
  task<Result<void>> sweep();
  task<Result<void>> erase_if_orphaned(std::string page);

  Store& store_;
  metadata::Metadata& metadata_;
  iam::Directory& directory_;
  Clock& clock_;
  data::Background background_;
};

}  // namespace gabion::gateway::favorites
