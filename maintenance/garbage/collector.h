// Collector erases blocks that nothing refers to: those the metadata has doomed, once their grace period is over and a
// second look inside the metadata found no reference, and those of writers that were abandoned. After a split or a copy several
// groups of the metadata have a manifest: its blocks are erased with the entry of the last one. An entry is finished only
// when every drive that may hold a shard said it is gone; while some drive is down, or the ring may have changed, the entry
// stays. While orphans are looked for, entries of what lives on stay too: see orphans.h. A drive that was given up and left
// the ring is not waited for. What a reader still reads, on this node or another,
// is left alone. Every step may be repeated. Each node collects the groups that it leads, and erases what its own writers
// abandoned. Safety does not depend on that division: any number of nodes may collect a group at once.
//
// The queue is processed in rounds (collector_rounds.cc). Asking all nodes for their readers takes two heartbeats, so it is done
// once for a round of many batches from any groups, as is the fence against late copies. The next round is confirmed while the
// previous one is erased.
// Thread-safe. `store` outlives it; call stop() before destruction.
#pragma once

#include <functional>
#include <map>
#include <vector>

#include "common/periodic.h"
#include "gateway/data/block_store.h"
#include "maintenance/garbage/collector_holders.h"
#include "maintenance/garbage/grace_timer.h"
#include "metadata/loans.h"

namespace gabion::gateway::data {

class Collector final : public Periodic {
 public:
  struct CollectorOptions {
    Duration interval = std::chrono::seconds(60);
    Duration grace = std::chrono::hours(1);  // at least 30 minutes for contents that other groups may hold
    Duration moved_grace = std::chrono::minutes(30);  // of contents that another group uses, also while a drive is full
    Duration loan_age = metadata::kLoanAge;  // of manifests lent for a copy that was never ended
    Duration kept_age = std::chrono::hours(24);  // of blocks kept for a write that has neither committed nor ended since
    Duration journal_age = std::chrono::hours(7 * 24);  // who follows the journals has so long to hear of a change
    Duration disk_journal_age = std::chrono::hours(90 * 24);  // for sync clients that were away, and for rewinding
    std::size_t batch = 1000;         // entries in one metadata command
    std::size_t round_batches = 128;  // full batches in one round; bounds the memory
    // Whether a drive is full. The grace period is then at most ten seconds; readers are protected by their pins.
    std::function<bool()> is_full = {};
    // In a cluster: whether this node leads group 0, and what the readers of all other gateways hold on to, as
    // they tell after the call began. Empty: it does, and there are none.
    std::function<bool()> collects_here = {};
    std::function<task<Result<std::vector<metadata::ManifestId>>>(Context)> pinned_elsewhere = {};
    // Without it, and while a drive is full, the leader of group 0 collects every group.
    std::function<std::vector<metadata::GroupId>()> led_groups = {};
    // Each tier has a collector of its own, which takes only that tier's entries, so that a slow remote delays nothing else.
    std::uint64_t tier = 0;
    std::function<task<bool>(Context, std::vector<Discard>)> erase_in_tier = {};
    // Whether nothing else is being written. Journals are then trimmed rarely, so that drives can spin down.
    std::function<bool()> is_idle = {};
  };

  Collector(BlockStore& store, CollectorOptions options);

  void add_to(MetricsRegistry& registry) const;

  // One look at everything. Gives the number of entries and discarded blocks that were erased. If a group fails, the rest
  // is done before its error is returned.
  task<Result<std::uint64_t>> run_once(Context ctx);

 private:
  static constexpr std::size_t kCommandsAtOnceMin = 2, kCommandsAtOnceMax = 64;
  struct Batch;
  struct Round;
  struct Pass;

  task<Result<void>> step(Context ctx) override;
  bool collects_here() const { return !options_.collects_here || options_.collects_here(); }
  bool is_full() const { return options_.is_full && options_.is_full(); }
  // Those that this node is to collect now.
  std::vector<metadata::GroupId> own_groups() const;
  task<Result<std::uint64_t>> collect_groups(Context ctx);
  task<Result<void>> run_pass(Context ctx, Pass& pass);
  task<void> read_round(Context ctx, Pass& pass, Round& round);
  // Whether an entry of the tier has to wait beyond the grace period.
  bool is_held_in_tier(const metadata::Doomed& doomed) const;
  // Adds the due entries of a page of the current group's queue. False: the round takes no more.
  bool take_page(Pass& pass, Round& round, const std::vector<metadata::Doomed>& page);
  // Reads the next round and decides which of its entries may be erased. Erases nothing.
  task<Result<void>> prepare_round(Context ctx, Pass& pass, Round& round);
  task<Result<void>> erase_round(Context ctx, Pass& pass, Round& round);
  task<Result<void>> confirm(Context ctx, Batch& batch);
  task<Result<void>> judge_round(Context ctx, const Pass& pass, Round& round);
  void decide(Pass& pass, Batch& batch, const std::vector<metadata::ManifestId>& pinned_elsewhere);
  // Moves the blocks to erase between the round's batches, so that each batch has the next range of block IDs.
  static void sort_blocks(Round& round);
  task<Result<void>> erase_batch(Context ctx, Batch& batch);
  task<void> erase_traces(Context ctx, Batch& batch);
  task<Result<void>> finish_batch(Context ctx, Pass& pass, Batch& batch);
  using BatchStep = std::function<task<Result<void>>(Batch&)>;
  // Runs `step`, `at_once` at a time, on the batches of the groups that have not failed. Fails only if the collector stops.
  task<Result<void>> for_each_batch(Round& round, std::size_t at_once, BatchStep step);
  // Updates the backlog metric after `erased` entries, and adapts the concurrency to the rate of deletes meanwhile.
  task<void> follow_backlog(Context ctx, std::uint64_t erased);
  // Sets the backlog metric. Returns the groups that may need DropSlices.
  task<std::vector<metadata::GroupId>> read_backlog(Context ctx);
  // Repeats the command while there is more to do, until `until`. One command at a time in a group, so clients keep their share
  // of the commits.
  task<Result<void>> repeat_in(Context ctx, metadata::GroupId group, metadata::Command command,
                               TimePoint until = TimePoint::max());
  // What deduplicated writes kept that commit nothing, and what large objects that are gone referred to.
  task<Result<void>> end_abandoned(Context ctx);
  task<void> drop_slices(Context ctx);
  // Now and then: what is old in the journals, and loans and writes that nobody ended.
  task<Result<void>> clean_up(Context ctx, metadata::GroupId group, TimePoint until);
  task<Result<std::vector<metadata::ManifestId>>> pinned_elsewhere(Context ctx);
  task<Result<bool>> orphans_are_sought(Context ctx);
  task<std::uint64_t> collect_discards(Context ctx);
  // True when every drive said that it has no shard of these blocks any more.
  task<bool> erase(Context ctx, std::vector<Discard> blocks);

  Core& core_;
  const CollectorOptions options_;
  // Used by one run_once() at a time.
  GroupTable table_;  // at its beginning
  GroupFailures failures_;
  GraceTimer grace_timer_;
  std::map<metadata::GroupId, WallMicros> cleaned_up_at_;
  TimePoint retry_blocked_at_ = TimePoint::min();  // for entries that wait for a drive
  std::size_t commands_at_once_ = kCommandsAtOnceMin;
  Counter erased_entries_, erased_blocks_, postponed_;
  Gauge backlog_, lag_seconds_;
};

}  // namespace gabion::gateway::data
