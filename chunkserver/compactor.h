// Compactor frees the space of removed and replaced shards: it moves what a segment still has worth keeping to the newest
// segment, and then removes the segment. It takes segments with much garbage. In the others, old garbage is overwritten.
// Worth keeping is a put that the index points to, and a tombstone while another segment may still hold what it removed. A
// segment is removed only when the index points to nothing in it any more; one that cannot be read, or whose live records cannot
// be found, is left alone. The active segment is ended early when it has enough garbage, and is then treated like any other.
// Dead records that own their pages become holes first, so that nothing is copied because of them, unless the holes take space.
//
// run_once() blocks and must run on the readers' executor, one call at a time. What is referred to must outlive it.
#pragma once

#include <map>

#include "chunkserver/drive_options.h"
#include "chunkserver/drive_writer.h"
#include "chunkserver/segment_scanner.h"
#include "chunkserver/segments.h"

namespace gabion::chunkserver {

class Compactor {
 public:
  Compactor(const DriveOptions& options, const DriveId& drive, Disk& disk, ShardIndex& index, SegmentTable& table,
            SegmentFiles& files, DriveWriter& writer, Clock& clock, DriveMetrics& metrics)
      : options_(options), drive_(drive), disk_(disk), index_(index), table_(table), files_(files), writer_(writer),
        clock_(clock), metrics_(metrics) {}

  // Compacts one segment: what is due, else the one with the most garbage. False when none has enough. With `all`, and on a
  // drive that is full, a hundredth of a segment is enough.
  task<Result<bool>> run_once(bool all);

 private:
  // A segment that was looked at and not worth it, so that it is not read again before something has changed.
  struct Look {
    std::uint64_t garbage = 0;
    std::uint64_t removals = 0;
    TimePoint time = {};
    double share = 0;  // of garbage that would have been enough
  };

  task<Result<bool>> rewrite_one(bool all);
  std::vector<SegmentNumber> with_filled_holes();
  std::vector<SegmentNumber> candidates();
  // Its oldest garbage is to be erased now.
  bool is_due(const SegmentStats& stats) const;
  bool is_active_segment_worth_ending(bool all);
  double threshold(const SegmentStats& stats) const;
  void choose_shares(bool all);
  Result<bool> worth_keeping(SegmentNumber number, const ScannedRecord& record);
  task<void> wait_for_pace();
  task<Result<bool>> compact(SegmentNumber number);
  // False: the segment has to be copied instead.
  task<Result<bool>> erase_in_place(SegmentNumber number);
  Result<std::uint64_t> tombstone_bytes_worth_keeping(File& file, SegmentNumber number, std::uint64_t size);
  task<Result<void>> move_all(std::shared_ptr<File> file, SegmentNumber number, std::uint64_t size);
  Result<MovedRecord> read_record(File& file, SegmentNumber number, const ScannedRecord& record);

  const DriveOptions& options_;
  const DriveId drive_;
  Disk& disk_;
  ShardIndex& index_;
  SegmentTable& table_;
  SegmentFiles& files_;
  DriveWriter& writer_;
  Clock& clock_;
  DriveMetrics& metrics_;
  std::map<SegmentNumber, Look> looked_at_;
  std::optional<std::vector<SegmentNumber>> filled_;  // still to be punched again; looked for once after the start
  std::uint64_t removals_ = 0, punches_ = 0;
  bool lacked_space_ = false;  // for a segment in looked_at_
  bool nearly_full_ = false;
  // Of this run. Padding counts as garbage but comes back in a copy, so a segment without removals keeps the usual share.
  double usual_share_ = 0, share_ = 0;
};

}  // namespace gabion::chunkserver
