// Scrubber carries out this member's part of a scrub job: every cell of every shard on its own drives is read and verified,
// and then all manifests are walked for shards whose home is one of these drives and that are bad or not there. Those go to
// the list of repairs. What lies on these drives and is good at its home, as a write whose answer was lost leaves it, is
// removed. That needs no keys.
//
// Shards on drives that could not be verified are counted as unread. Where a block has too few shards left, the objects that use
// it are verified and listed as lost. A deep scrub then verifies this member's share of all object versions (object_scrub.h).
// When the workers change, the drives are not read again, but everything after that is repeated with the new share.
//
// Thread-safe. `store`, `repairer` and the drives outlive it; call stop() before destruction.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>

#include "common/rate_limit.h"
#include "maintenance/assigned_work.h"
#include "maintenance/object_scrub.h"
#include "maintenance/repair.h"
#include "maintenance/tier_check.h"

namespace gabion::gateway::data {

// What the cluster wants of this member now.
struct ScrubWork {
  std::uint64_t job = 0;
  bool paused = false;
  Share share = {};  // of the objects; each member scrubs its own drives
  bool deep = false;
  std::vector<DriveId> drives = {};  // those that this member verifies or reports as unread
  bool continues(const ScrubWork& other) const { return job == other.job; }
  friend bool operator==(const ScrubWork&, const ScrubWork&) = default;
};

class Scrubber {
 public:
  struct ScrubOptions {
    std::uint64_t bytes_per_second = 64 * MiB;  // of each drive; 0: no limit
    Duration retry = std::chrono::seconds(5);   // after the metadata could not be read
    ObjectScrubber* objects = nullptr;          // nullptr: shards only, and no report is stored
  };
  // A drive of this node. `verify` reads every cell of a shard: corrupt when one is bad.
  struct LocalDrive {
    LocalDrive() = default;
    DriveId id;
    chunkserver::ShardStore* store = nullptr;
    std::function<task<Result<void>>(Context, chunkserver::ShardKey)> verify;
  };
  using Assignment = ScrubWork;
  struct Progress {
    std::uint64_t job = 0;
    Share share;
    std::uint64_t shards_done = 0, shards_total = 0;
    std::uint64_t bytes_verified = 0;
    std::uint64_t bad_shards = 0;  // also those that are not there
    std::uint64_t strays = 0;      // that were removed
    std::uint64_t objects_done = 0, objects_total = 0;
    std::uint64_t unread = 0;  // shards, objects and listings that could not be read
    bool finished = false;
    Share finished_as;
  };

  Scrubber(BlockStore& store, Repairer& repairer, ScrubOptions options);

  void start(const Executor& executor);
  task<void> stop() { return background_.stop(); }
  // Those of the next job.
  void set_drives(std::vector<LocalDrive> drives);
  void assign(std::optional<Assignment> assignment);
  Progress progress() const;

 private:
  using Shards = std::set<std::pair<DriveId, chunkserver::ShardKey>>;
  struct Findings {
    Shards bad;
    Shards away;  // from home
    std::uint64_t shards = 0, bytes = 0;
  };
  // The walk over the manifests, after the drives were read.
  struct Audit {
    Assignment work;
    std::vector<LocalDrive> drives;
    Findings findings;
    std::map<DriveId, std::uint64_t> unread;  // shards, by the drives that were not verified
    std::set<metadata::ManifestId> endangered;
    bool more_endangered = false;
    TierFindings tiers;
    ScrubReport report;
  };

  task<void> cycle();
  bool goes_on(std::uint64_t job) const;
  task<bool> keeps_share(Assignment work);
  task<Result<void>> carry_out(Context ctx, Assignment work);
  task<Result<void>> verify_drives(Context ctx, std::uint64_t job, std::vector<LocalDrive> drives);
  task<Result<Findings>> verify_drive(Context ctx, std::uint64_t job, LocalDrive drive);
  bool is_away(const DriveId& drive, const chunkserver::ShardKey& key) const;
  task<Result<void>> find_owners(Context ctx, Audit& audit);
  task<Result<void>> find_owners_in(Context ctx, metadata::GroupId group, Audit& audit);
  task<void> look_at(Context ctx, BlockRef block, Audit& audit);
  task<Result<void>> verify_objects(Context ctx, Audit& audit);
  // Whether the shard is bad or missing.
  task<bool> look_at_home(Context ctx, BlockRef block, unsigned shard, const LocalDrive& drive, const Shards& bad);
  task<void> remove_stray(Context ctx, BlockRef block, unsigned shard, const LocalDrive& drive);
  task<bool> wait_while_paused(std::uint64_t job);

  Core& core_;
  Repairer& repairer_;
  const ScrubOptions options_;
  Background background_;
  AssignedWork<Assignment, Progress> work_;
  // Used by cycle() alone: the drives that this job has read to the end.
  std::uint64_t verified_job_ = 0;
  std::map<DriveId, Findings> verified_;
  mutable std::mutex mutex_;
  std::vector<LocalDrive> drives_;  // guarded by mutex_
};

}  // namespace gabion::gateway::data
