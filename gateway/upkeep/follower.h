// Follower hands the journal entries of buckets to a sink: at least once, and those of one key in order, also when key ranges are
// split. A bucket's cursor (Told) has a sequence for each of its groups, and is stored as a claim named after the bucket.
// For one task, on the node that does the work of `claims`, which have caught up. `metadata` and `claims` outlive it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "gateway/upkeep/claims.h"
#include "gateway/upkeep/notifications.pb.h"
#include "metadata/metadata.h"

namespace gabion::gateway::upkeep {

class Follower {
 public:
  class Sink {
   public:
    virtual ~Sink() = default;
    // True: the entries had an effect, so the cursor is stored at once. After an error they are delivered again.
    virtual task<Result<bool>> deliver(std::vector<metadata::JournalEntry> entries) = 0;
    // The group has trimmed the entries up to `trimmed`, and those after `cursor` were never delivered. Delivery goes on with the
    // oldest entry that is left.
    virtual void expired(metadata::GroupId group, std::uint64_t cursor, std::uint64_t trimmed) = 0;
    virtual bool stopping() const = 0;
  };

  // Those that have keys of a bucket, as they were before any journal was read.
  using Groups = std::vector<metadata::GroupId>;

  Follower(metadata::Metadata& metadata, Claims& claims) : metadata_(metadata), claims_(claims) {}

  // The name of the claim.
  static std::string cursor_name(metadata::BucketId bucket);
  task<Result<Groups>> read_groups(Context ctx, metadata::BucketId bucket);
  // The stored cursor, with every group in it. A bucket that has none starts at `start`, or without that a little before
  // the time `since`.
  task<Result<Told>> cursor(Context ctx, metadata::BucketId bucket, WallMicros since, const Groups& groups, Told start = {});
  task<Result<void>> store(Context ctx, metadata::BucketId bucket, const Told& told);
  // Delivers up to 10,000 entries of each group from the result of cursor() on. False: the groups have changed meanwhile.
  task<Result<bool>> follow(Context ctx, metadata::BucketId bucket, Told told, const Groups& groups, Sink& sink);

 private:
  // False: the groups have changed.
  task<Result<bool>> follow_group(Context ctx, metadata::BucketId bucket, metadata::GroupId group, Told& told,
                                  const Groups& groups, Sink& sink);
  task<Result<std::uint64_t>> find_beginning(Context ctx, metadata::BucketId bucket, WallMicros since, metadata::GroupId group);

  metadata::Metadata& metadata_;
  Claims& claims_;
};

}  // namespace gabion::gateway::upkeep
