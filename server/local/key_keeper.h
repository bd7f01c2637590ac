// KeyKeeper keeps the ways to the node key in step with the node's drives, its host and the master key, and mends the small
// files. It makes the key once the cluster has the level for it. For the background executor.
#pragma once

#include <optional>
#include <set>

#include "server/cluster/key_plan.h"
#include "server/local/node_base.h"

namespace gabion::serve {

class KeyKeeper final : public Periodic {
 public:
  explicit KeyKeeper(NodeBase& node);

  task<void> stop() override;  // stores what has just changed
  // Now, and not with the next step. Not before the master key has been proven.
  task<Result<void>> keep();
  // These open the node key from now on.
  task<Result<void>> keep_master_keys(std::vector<SecretKey> keys);

  metadata::cluster::DriveExposure::Cause exposure() const { return kept_.exposure; }
  bool has_master_key() const { return kept_.has_master_key; }
  const KeyNotes& notes() const { return kept_.notes; }
  bool is_converted(const DriveId& drive) const { return converted_.contains(drive); }

  // The next step stores these.
  void note_converted(const DriveId& drive) { converted_.insert(drive); }
  void note_rotated() { is_rotated_ = true; }
  void note_distant_peer() { has_distant_peer_ = true; }

 private:
  struct Wish;
  struct Kept {
    metadata::cluster::DriveExposure::Cause exposure = metadata::cluster::DriveExposure::NOT_ENCRYPTED;
    bool has_master_key = true;
    KeyNotes notes;
    std::vector<SlotDrive> drives;
  };

  task<Result<void>> step(Context) override;
  Wish wish();
  task<Result<void>> carry_out(Wish wish);
  Result<Kept> write(Wish wish);  // blocks

  NodeBase& node_;
  std::vector<SecretKey> master_keys_;  // empty: those of the node's secrets
  std::set<DriveId> converted_;
  std::set<DriveId> listed_;  // at any time of this run. Of the drives that the cluster does not list, the others are new
  bool is_rotated_ = false, has_distant_peer_ = false;
  Kept kept_;
  std::string last_wish_;  // empty after a failure
  TimePoint next_look_ = TimePoint::min();
};

}  // namespace gabion::serve
