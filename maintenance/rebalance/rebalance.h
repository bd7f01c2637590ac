// Rebalancer carries out this member's share of a job that brings every shard to its home of the current ring: it lists the
// blocks of the partitions that move, and for each copies what is missing at home from where previous rings had it, or has it
// reconstructed when it is nowhere. It removes an old copy only after it has read the new one. If no partition moves, or the job
// is stored without Job.by_partition, it checks all blocks.
//
// The walk begins when no member moves shards by an older ring any more, so that two members never each take the other's copy
// for the stray one. Blocks that can lose the fewest further shards come first. At its end it waits until no writer may commit
// blocks that were placed by an older ring, and looks at what came since. Blocks that fail for now are tried again until they do
// not, after growing pauses; those beyond repair, tried once more, are counted. A rebuild leaves room for uploads.
//
// A drive that is down holds up only the shards that move to it or from it. A lost shard whose home is down is rebuilt on another
// drive meanwhile. A block keeps all its old copies until each shard that moves is at home.
//
// Thread-safe. `store` and `repairer` outlive it; call stop() before destruction.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <set>

#include "maintenance/blocks/assigned_work.h"
#include "maintenance/blocks/block_ranges.h"
#include "maintenance/repair/repair.h"

namespace gabion::gateway::data {

// What the cluster wants of this member now.
struct RebalanceWork {
  std::uint64_t job = 0;
  std::uint64_t epoch = 0;  // of the ring it works towards
  Share share;
  bool paused = false;
  // As the leader has heard from all members: nobody moves, and nobody writes, by a ring older than the job's.
  bool movers_settled = true;
  bool writers_settled = true;
  bool by_partition = false;  // see Job
  bool continues(const RebalanceWork& other) const { return job == other.job && epoch == other.epoch && share == other.share; }
  friend bool operator==(const RebalanceWork&, const RebalanceWork&) = default;
};

class Rebalancer final : public Periodic {
 public:
  struct RebalanceOptions {
    std::size_t blocks_at_once = 64;   // that are looked at; MovingBlocks says how many are moved
    std::size_t failed_max = 100'000;  // blocks remembered for another try; with more, the walk is repeated
    Duration retry = std::chrono::seconds(5);    // the first pause before blocks that failed are tried again
    Duration poll = std::chrono::milliseconds(500);
  };
  using Assignment = RebalanceWork;
  struct Progress {
    std::uint64_t job = 0;
    Share share;
    std::uint64_t blocks_done = 0, blocks_total = 0;  // total: 0 until it is known
    std::uint64_t bytes_done = 0, bytes_total = 0;    // of those blocks. 0 if the job reads the index, which has no sizes
    std::uint64_t bytes_moved = 0;
    std::uint64_t failed_blocks = 0;  // of the walk that goes on: for now, or beyond repair
    bool waits_for_drives = false;    // what is left needs drives that are down, or nodes that are awaited
    bool finished = false;
  };

  Rebalancer(BlockStore& store, Repairer& repairer, RebalanceOptions options);

  // nullopt: nothing to do. Another job, share or epoch begins anew.
  void assign(std::optional<Assignment> assignment);
  Progress progress() const { return work_.progress(); }
  void add_to(MetricsRegistry& registry) const;

 private:
  enum class Outcome { settled, unreachable, failed, lost };
  struct Item {
    metadata::GroupId group = metadata::kRootGroup;
    metadata::ManifestId manifest = 0;
    BlockRef block;
    std::uint32_t counted_bytes = 0;  // its part of Progress::bytes_total
  };
  struct Left {
    // Keeps at most `limit` of each kind.
    void add(Left other, std::size_t limit);
    std::deque<Item> failed;       // for now
    std::deque<Item> lost;         // beyond repair, as far as could be seen
    std::uint64_t forgotten = 0;   // they failed too, and only another walk finds them
    bool only_unreachable = true;  // all that failed did so because something did not answer
  };
  // The blocks that get a walk of their own before the others, by their spare shards in `view`.
  struct Urgent {
    std::optional<unsigned> level_of(const BlockRef& block) const;
    std::shared_ptr<const Placement::View> view;
    std::map<unsigned, BlockRanges> levels;
  };
  // Of one assignment.
  struct Retry {
    Assignment of;
    std::shared_ptr<const Placement::View> view;  // when the last attempt began
    Duration pause{0};                            // the last one
  };

  task<Result<void>> step(Context ctx) override;
  // The job that was begun is still to be done, as it was begun.
  bool goes_on(const Assignment& begun) const;
  task<bool> wait_for(const Assignment& begun, bool Assignment::* condition);
  // As goes_on(), once the job is not paused any more: the work goes on where it was.
  task<bool> may_go_on(const Assignment& begun);
  // Pauses twice as long as the last time, or until a drive returns. False when interrupted.
  task<bool> wait_to_retry(const Assignment& begun, bool only_unreachable);
  void set_waits_for_drives(const Assignment& begun, bool waits);
  // Leaves in `left` what it could not settle.
  task<Result<void>> carry_out(Context ctx, Assignment begun, Left& left);
  task<Result<void>> rewrite_index_for_drain(Context ctx, Assignment begun);
  // Sets `urgent_` and the totals of the progress. Urgent blocks are looked at twice, and their bytes count once.
  task<Result<void>> count(Context ctx, Assignment begun);
  // How far each group was gone through: to which of the manifests that it made itself. What is adopted from another group after
  // the ring has changed is on the list of repairs.
  using Walked = std::map<metadata::GroupId, metadata::ManifestId>;
  // All groups, beyond what was walked, up to the newest. Adds the blocks that are not home to `left`. With `level`, it takes
  // only those urgent blocks.
  task<Result<void>> walk(Context ctx, Assignment begun, Walked& walked, std::optional<unsigned> level, Left& left);
  task<Result<void>> walk_group(Context ctx, Assignment begun, metadata::GroupId group, metadata::ManifestId& last_own,
                                std::optional<unsigned> level, Left& left);
  // Fails if a group that was walked has been merged into another, which has its blocks now.
  task<Result<bool>> has_new_group(Context ctx, const Walked& walked);
  task<void> settle_urgent(Context ctx, Assignment begun);
  // Again and again, until no block fails for now; those that are lost get a second chance. False when interrupted.
  task<bool> settle_left(Context ctx, Assignment begun, const Walked& walked, Left left);
  task<Left> settle_all(Context ctx, Assignment begun, std::deque<Item> items);
  task<bool> settle_some(Context ctx, Assignment begun, std::deque<Item>& items, Left& left);
  task<Outcome> settle(Context ctx, Item item);
  task<Result<bool>> settle_block(Context ctx, Item item);
  // Copies or reconstructs as many of these shards as it can. False when the block is gone.
  task<Result<bool>> bring_home(Context ctx, std::shared_ptr<const Placement::View> view, Item item, std::vector<unsigned> shards,
                                std::set<unsigned>& verified);
  task<Result<void>> rebuild_elsewhere(Context ctx, Item item, std::vector<unsigned> shards);
  task<Result<bool>> at_home(Context ctx, std::shared_ptr<const Placement::View> view, BlockRef block, unsigned shard);
  task<Result<bool>> copy_home(Context ctx, std::shared_ptr<const Placement::View> view, BlockRef block, unsigned shard);
  task<Result<void>> remove_strays(Context ctx, std::shared_ptr<const Placement::View> view, BlockRef block, unsigned shard,
                                   bool verified);
  task<Result<bool>> good_at_home(Context ctx, std::shared_ptr<const Placement::View> view, BlockRef block, unsigned shard);
  // exhausted: the drive has no more to spare for rebuilt shards.
  task<Result<void>> take_room(Context ctx, std::shared_ptr<const Placement::View> view, std::size_t drive, std::uint64_t bytes);
  task<Result<bool>> gone(Context ctx, Item item);
  task<bool> repairs_settled(const Assignment& begun);

  Core& core_;
  Repairer& repairer_;
  const RebalanceOptions options_;
  AssignedWork<Assignment, Progress> work_;
  // Used by step() alone.
  Urgent urgent_;
  Retry retry_;
  std::map<DriveId, std::uint64_t> room_;  // bytes that may be rebuilt there before the drive is asked again
  Counter moved_shards_, moved_bytes_, strays_, rebuilt_blocks_;
};

}  // namespace gabion::gateway::data
