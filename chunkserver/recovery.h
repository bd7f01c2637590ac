// Recovery brings the index of a drive up to what its segments say. It reads only what lies behind the position that the index
// was flushed at, or everything when the index is new, damaged, or knows segments that are not there. That can take hours, so it
// works in steps. The index is valid up to its position after each, and a later Recovery continues from there.
// It blocks, changes no segment and removes nothing. For one thread at a time; what it is given outlives it.
#pragma once

#include <optional>
#include <vector>

#include "chunkserver/index_update.h"
#include "chunkserver/segments.h"
#include "chunkserver/shard_index.h"
#include "common/clock.h"

namespace gabion::chunkserver {

struct ScannedRecord;

struct Recovered {
  LogPosition position;
  SegmentNumber next_segment = 1;
  std::uint64_t records = 0;        // read from segments
  std::uint64_t damaged_bytes = 0;  // in the stretch that was read: torn by a crash, or rotten
  bool rebuilt = false;             // the index was made anew
};

class Recovery {
 public:
  // Fills `table` too.
  Recovery(const DriveId& drive, Disk& disk, ShardIndex& index, SegmentTable& table)
      : drive_(drive), disk_(disk), index_(index), table_(table) {}

  // Reads whole segments for about two seconds. What a crash leaves to be read takes one step, however long that is.
  // A segment that cannot be read is an error, after which there is no further step.
  Result<void> step(Clock& clock);
  // Until then, the index and the table lack shards.
  bool is_done() const { return next_ == segments_.size(); }
  unsigned percent_done() const { return is_done() ? 100 : static_cast<unsigned>(100 * next_ / segments_.size()); }
  const Recovered& result() const { return result_; }

 private:
  Result<void> begin();
  Result<std::vector<SegmentNumber>> find_segments();
  Result<void> load_index(const std::vector<SegmentNumber>& segments);
  Result<bool> fits(const IndexState& state, const std::vector<SegmentNumber>& segments);
  Result<void> start_over();
  Result<void> fill_table(const std::vector<SegmentNumber>& segments, std::map<SegmentNumber, SegmentStats> known);
  Result<void> read_segment(SegmentNumber number, std::uint64_t from);
  Result<void> apply(SegmentNumber number, const ScannedRecord& record);
  // The time stays: whatever is read now may have been written soon after it.
  void move_to(SegmentNumber segment, std::uint64_t offset) {
    result_.position.segment = segment;
    result_.position.offset = offset;
  }
  Result<void> commit();

  const DriveId& drive_;
  Disk& disk_;
  ShardIndex& index_;
  SegmentTable& table_;
  std::vector<SegmentNumber> segments_;
  std::size_t next_ = 0;               // in segments_
  std::optional<IndexUpdate> update_;  // once it is known from where the log is read
  bool has_read_ = false;
  Recovered result_;
};

}  // namespace gabion::chunkserver
