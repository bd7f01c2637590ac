// Reencoder carries out this member's share of a job that codes anew what is wider than its storage class: fewer drives are to be
// left than its blocks have shards. It goes through the manifests of all groups, reads each wide one's blocks as they are
// sealed, writes them in their class as new blocks, as durably as a writer would, and then has the metadata exchange the old for
// the new ones in one step. A reader that has begun keeps the old ones until it has ended; copies and uploads that share the
// manifest follow it unseen.
//
// Nothing wider comes any more when the job begins (metadata/cluster/narrowing.h). What is there moves between groups, so a share
// is done when a whole walk has found nothing. What cannot be coded anew is tried again, walk after walk: a job with such
// blocks does not end.
//
// A job that `protects` re-encodes what is underprotected or wasteful instead (coding.h). It needs no fence and no last walk,
// because the census starts another job for whatever is left. It retries with exponential backoff, ends when only blocks beyond
// repair remain. Both kinds leave some room for uploads, and wait until garbage collection has freed the old blocks.
//
// Thread-safe. `store` outlives it; call stop() before destruction.
#pragma once

#include <array>
#include <map>
#include <optional>

#include "common/periodic.h"
#include "common/backoff.h"
#include "gateway/data/block_store.h"
#include "maintenance/blocks/assigned_work.h"
#include "maintenance/blocks/share.h"

namespace gabion::gateway::data {

class Reencoder final : public Periodic {
 public:
  struct ReencodeOptions {
    ReencodeOptions() = default;
    std::size_t manifests_at_once = 4;
    Duration retry = std::chrono::seconds(5);  // between walks that leave something
  };
  struct Assignment {
    std::uint64_t job = 0;
    std::uint64_t epoch = 0;  // the class is that of this ring, or a later one
    Share share;
    bool paused = false;
    bool protects = false;
    bool continues(const Assignment& other) const { return job == other.job && epoch == other.epoch && share == other.share; }
    friend bool operator==(const Assignment&, const Assignment&) = default;
  };
  struct Progress {
    std::uint64_t job = 0;
    Share share;
    std::uint64_t blocks_done = 0, blocks_total = 0;
    std::uint64_t bytes_moved = 0, bytes_total = 0;
    std::uint64_t failed_blocks = 0;  // of the last walk
    bool finished = false;
  };

  Reencoder(BlockStore& store, ReencodeOptions options);

  // nullopt: nothing to do. Another job, share or epoch begins anew.
  void assign(std::optional<Assignment> assignment);
  Progress progress() const { return work_.progress(); }
  void add_to(MetricsRegistry& registry) const;

 private:
  struct Item {
    metadata::GroupId group = 0;
    metadata::ManifestId manifest = 0;
    std::uint64_t blocks = 0;
  };
  // What a walk is for. The last one is to find nothing: it counts also what was deleted since it began, which may live on in a
  // group that it had passed.
  enum class Walk { count, recode, last };

  task<Result<void>> step(Context ctx) override;
  bool goes_on(const Assignment& begun) const;
  task<Result<void>> carry_out(Context ctx, Assignment begun);
  task<Result<void>> count(Context ctx, Assignment begun);
  task<Result<void>> protect(Context ctx, Assignment begun);
  // Through all groups. Gives how many blocks of this share are wide, or were and could not be coded anew.
  task<Result<std::uint64_t>> walk(Context ctx, Assignment begun, Walk what);
  task<Result<std::uint64_t>> walk_group(Context ctx, Assignment begun, Walk what, metadata::GroupId group, WallMicros since);
  task<Result<std::uint64_t>> deleted_since(Context ctx, Assignment begun, metadata::GroupId group, WallMicros since);
  // exhausted: the drives have no more to spare for re-encoding.
  task<Result<void>> take_room(Context ctx, Assignment begun, std::uint64_t bytes);
  task<Result<std::uint64_t>> recode_all(Context ctx, Assignment begun, std::vector<Item> items);
  // Gives how many blocks failed.
  task<std::uint64_t> recode_one(Context ctx, Assignment begun, Item item);
  task<Result<void>> recode(Context ctx, Assignment begun, Item item);
  bool is_due(const Assignment& job, const metadata::Manifest& manifest);

  Core& core_;
  const ReencodeOptions options_;
  AssignedWork<Assignment, Progress> work_;
  // Used by step() alone.
  struct Retry {
    Assignment of;
    Backoff backoff;
    TimePoint at = TimePoint::min();
  };
  std::optional<Retry> retry_;
  std::uint64_t retriable_failures_ = 0;
  std::uint64_t room_ = 0;  // bytes that may be written before the drives are asked again
  std::uint64_t judged_by_ = 0;                 // the epoch of the ring that `underprotected_` is about
  std::map<std::array<unsigned, 7>, bool> underprotected_;  // by stored coding, wanted profile and rule
  Counter blocks_, bytes_, failures_, in_doubt_;
};

}  // namespace gabion::gateway::data
