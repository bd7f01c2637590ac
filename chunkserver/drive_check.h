// How a scrub reads a drive: its segments from the first to the last, in large reads and without the index. That clears nearly
// all shards. The rest are in doubt, and are verified one by one: those of a segment with any damage, and those that compaction
// has moved past the end of the check.
#pragma once

#include <set>
#include <vector>

#include "chunkserver/format.h"

namespace gabion::chunkserver {

// The progress of one check. It stays valid when the drive is opened again.
struct DriveCheck {
  struct Place {
    SegmentNumber segment = 0;
    std::uint64_t offset = 0;
    friend auto operator<=>(const Place&, const Place&) = default;
  };
  Place next, end;
  std::uint64_t end_sequence = 0;  // shards that were stored from here on are not checked
  std::uint64_t intact_in_segment = 0;
  std::set<SegmentNumber> damaged;
  std::uint64_t shards = 0;  // of the finished segments
  std::uint64_t bytes = 0;   // of all records read

  bool is_done() const { return next >= end; }
};

struct CheckedShard {
  ShardInfo info;
  bool in_doubt = false;
};

// Thread-safe.
class CheckableDrive {
 public:
  virtual ~CheckableDrive() = default;

  virtual DriveCheck begin_check() const = 0;
  // Reads about `bytes` more.
  virtual task<Result<DriveCheck>> continue_check(Context ctx, DriveCheck check, std::size_t bytes) = 0;
  // As ShardStore::list(), after a check that is done. Fewer than `limit`: there are no more.
  virtual task<Result<std::vector<CheckedShard>>> list_checked(Context ctx, DriveCheck check, ShardKey from,
                                                               std::size_t limit) = 0;
  // Reads every cell of a shard. corrupt names what is bad; not_found.
  virtual task<Result<void>> verify(Context ctx, ShardKey key) = 0;
};

}  // namespace gabion::chunkserver
