// ShardIndex maps shards to where they stand in the segments of one drive. It is a cache: the segments are the truth, and
// whatever the index lacks is read from them at open. RocksIndex keeps it on the drive; the simulation has one in memory.
//
// Changes come in batches, in the order of the log, from one thread at a time. A batch is atomic, and carries the position
// in the log up to which the index then knows everything. A crash loses batches from the end, never one from the middle;
// after flush() it loses none of those before. Reads are thread-safe.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "chunkserver/extents.h"
#include "chunkserver/format.h"
#include "common/clock.h"
#include "common/disk/disk.h"
#include "common/result.h"

namespace gabion::chunkserver {

struct IndexEntry {
  SegmentNumber segment = 0;
  std::uint64_t sequence = 0;
  SegmentNumber oldest = 0;  // no record of this shard that no tombstone covers stands in a segment before this one
  std::uint32_t offset = 0;
  std::uint32_t length = 0;
  bool owns_pages = false;

  friend bool operator==(const IndexEntry&, const IndexEntry&) = default;
};

inline constexpr Extent kWholeSegment{0, UINT32_MAX};

// A time that nobody knows any more.
inline constexpr WallMicros kLongAgo = 1;

// What the index knows of one segment.
struct SegmentStats {
  std::uint64_t bytes = 0;            // of the segment, live or not
  std::uint64_t live_bytes = 0;       // of the records the index points to, heads included
  std::uint64_t live_shards = 0;
  std::uint64_t payload_bytes = 0;    // of the live shards
  std::uint64_t tombstone_bytes = 0;
  WallMicros garbage_since = 0;       // when the first of its unerased puts became garbage, or earlier; 0: none did
  Extents dead = {};                  // pages that are to become holes
  Extents holes = {};
  // Runs of records that include all garbage that is neither erased nor in `dead`. An index may widen them to the whole segment.
  Extents unerased = {};
  bool has_erased = false;  // garbage that is zeros now, and still takes space
  bool holes_take_space = false;  // set by SegmentTable and never stored, as a drive can move to another file system

  bool has_removals() const { return garbage_since != 0 || has_erased || (holes_take_space && !holes.empty()); }
  std::uint64_t freed_bytes() const { return holes_take_space ? 0 : holes.bytes(); }
  std::uint64_t occupied() const { return bytes - std::min(bytes, freed_bytes()); }
  std::uint64_t garbage_at_most() const { return std::max(occupied(), live_bytes) - live_bytes; }

  friend bool operator==(const SegmentStats&, const SegmentStats&) = default;
};

// Every record before this place in the log is in the index.
struct LogPosition {
  SegmentNumber segment = 0;
  std::uint64_t offset = 0;
  std::uint64_t next_sequence = 1;
  WallMicros time = kLongAgo;  // whatever stands behind this place was written later

  friend bool operator==(const LogPosition&, const LogPosition&) = default;
};

struct IndexState {
  LogPosition position;
  std::map<SegmentNumber, SegmentStats> segments;
};

struct IndexBatch {
  std::vector<std::pair<ShardKey, std::optional<IndexEntry>>> shards;  // nullopt removes; the later of two wins
  std::map<SegmentNumber, std::optional<SegmentStats>> segments;       // nullopt: the segment is gone
  LogPosition position;
};

struct IndexPage {
  std::vector<std::pair<ShardKey, IndexEntry>> entries;
  bool more = false;
};

class ShardIndex {
 public:
  virtual ~ShardIndex() = default;
  // nullopt when the index is new and knows nothing. corrupt when it is damaged: clear() it.
  virtual Result<std::optional<IndexState>> load() = 0;
  // would_block only with ReadMode::cached_only.
  virtual Result<std::optional<IndexEntry>> find(const ShardKey& key, ReadMode mode) = 0;
  // Whether the put at this place is the shard's live record. It waits for the drive.
  Result<bool> points_to(const ShardKey& key, SegmentNumber segment, std::uint64_t offset) {
    TRY(const auto entry, find(key, ReadMode::wait));
    return entry && entry->segment == segment && entry->offset == offset;
  }
  // What find() gives for each key. It waits for the drive, and is fastest with ascending keys.
  virtual Result<std::vector<std::optional<IndexEntry>>> find_many(std::span<const ShardKey> keys) {
    std::vector<std::optional<IndexEntry>> entries(keys.size());
    for (std::size_t i = 0; i < keys.size(); ++i) {
      TRY(entries[i], find(keys[i], ReadMode::wait));
    }
    return entries;
  }
  virtual Result<IndexPage> list(const ShardKey& from, std::size_t limit) = 0;
  virtual Result<void> apply(const IndexBatch& batch) = 0;
  // exhausted: the drive takes no writes now. The index stays usable.
  virtual Result<void> flush() = 0;
  // For a flush that only shortens the next recovery.
  Result<void> flush_if_writable() {
    auto flushed = flush();
    return !flushed && flushed.error().code == Errc::exhausted ? Result<void>() : flushed;
  }
  // Forgets everything, durably.
  virtual Result<void> clear() = 0;
};

}  // namespace gabion::chunkserver
