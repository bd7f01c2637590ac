// Scrubber carries out this member's part of a scrub job. It reads its own drives in order (chunkserver/drive_check.h), and then
// compares them with the metadata (shard_audit.h). That needs no keys. It stores its position in group 0, and resumes there
// after a restart.
//
// Shards on drives that could not be verified are counted as unread. Where a block has too few shards left, the objects that use
// it are verified and listed as lost. A deep scrub then verifies this member's share of all object versions (object_scrub.h).
// When the workers change, the drives are not read again, but everything after that is repeated with the new share.
//
// Thread-safe. `store`, `repairer` and the drives outlive it; call stop() before destruction.
#pragma once

#include <map>
#include <optional>

#include "maintenance/blocks/assigned_work.h"
#include "maintenance/scrub/object_scrub.h"
#include "maintenance/repair/repair.h"
#include "maintenance/scrub/shard_audit.h"

namespace gabion::gateway::data {

class TierCheck;

// What the cluster wants of this member now.
struct ScrubWork {
  std::uint64_t job = 0;
  bool paused = false;
  Share share = {};  // of the objects; each member scrubs its own drives
  bool deep = false;
  bool indexed = false;  // see Job.by_partition
  std::vector<DriveId> drives = {};  // those that this member verifies or reports as unread
  bool continues(const ScrubWork& other) const { return job == other.job; }
  friend bool operator==(const ScrubWork&, const ScrubWork&) = default;
};

class Scrubber final : public Periodic {
 public:
  struct ScrubOptions {
    std::uint64_t bytes_per_second = 64 * MiB;  // of each drive; 0: no limit
    Duration retry = std::chrono::seconds(5);   // after the metadata could not be read
    ObjectScrubber* objects = nullptr;          // nullptr: shards only, and nothing is stored
    NodeId self{};
    std::uint64_t shards_at_once = 256 * 1024;  // that are compared with the block index in one step
  };
  using LocalDrive = ScrubbedDrive;
  using Assignment = ScrubWork;
  struct Progress {
    std::uint64_t job = 0;
    Share share;
    std::uint64_t shards_done = 0, shards_total = 0;
    std::uint64_t bytes_verified = 0, bytes_total = 0;  // total: an estimate
    std::uint64_t bad_shards = 0;  // also those that are not there
    std::uint64_t strays = 0;      // that were removed
    std::uint64_t objects_done = 0, objects_total = 0;
    std::uint64_t unread = 0;  // shards, objects and listings that could not be read
    bool finished = false;
    Share finished_as;
  };

  Scrubber(BlockStore& store, Repairer& repairer, ScrubOptions options);

  // Those of the next job.
  void set_drives(std::vector<LocalDrive> drives);
  void assign(std::optional<Assignment> assignment);
  Progress progress() const;

 private:
  task<Result<void>> step(Context ctx) override;
  bool goes_on(std::uint64_t job) const;
  task<bool> wait_while_paused(std::uint64_t job);
  task<bool> keeps_share(Assignment work);
  task<Result<void>> carry_out(Context ctx, Assignment work);
  task<Result<void>> load_position(Context ctx, Assignment work);
  // Only when it is due. A failure costs no more than the progress since the last time.
  task<void> save_position(Context ctx, Assignment work);
  task<Result<AuditScope>> read_drives(Context ctx, Assignment work);
  task<Result<void>> read_drive(Context ctx, Assignment work, LocalDrive drive, std::uint64_t shards);
  task<Result<void>> audit_blocks(Context ctx, Assignment work, AuditScope scope);
  task<void> count_verified(Context ctx, Assignment work, std::uint64_t bytes, bool is_bad);
  task<Result<void>> audit_tiers(Context ctx, Assignment work);
  task<Result<void>> audit_tiers_in(Context ctx, Assignment work, metadata::GroupId group, TierCheck& check);
  task<Result<void>> verify_objects(Context ctx, Assignment work);

  Core& core_;
  Repairer& repairer_;
  const ScrubOptions options_;
  AssignedWork<Assignment, Progress> work_;
  // Used by step() alone.
  std::uint64_t job_ = 0;
  std::map<DriveId, chunkserver::DriveCheck> checks_;
  ScrubPosition::Audit audit_;
  // Bad shards of a step that a restart interrupts may be repaired before it is repeated. They still count.
  std::uint64_t bad_in_step_ = 0, bad_before_restart_ = 0;
  TimePoint began_, save_at_;
  mutable std::mutex mutex_;
  std::vector<LocalDrive> drives_;  // guarded by mutex_
};

}  // namespace gabion::gateway::data
