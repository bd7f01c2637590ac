// SegmentLog appends to the newest segment of a drive and starts a new one when it is full. It blocks and belongs to the
// writer of the drive. Segments of earlier runs are never appended to.
//
// A long append may be written in slices. Its place is set aside, and other appends may follow that meanwhile. The segment
// does not end before it is whole: one with a gap has no seal, so nothing in it is believed unverified.
//
// Errors: `exhausted` leaves the log as it was. Any other means that the drive can no longer be trusted; after one the
// log must not be used.
#pragma once

#include <deque>
#include <memory>
#include <span>

#include "chunkserver/drive_options.h"
#include "chunkserver/format.h"
#include "chunkserver/segments.h"
#include "chunkserver/slice_size.h"
#include "common/clock.h"
#include "common/disk/disk.h"

namespace gabion::chunkserver {

struct LogPlace {
  SegmentNumber segment = 0;
  std::uint64_t offset = 0;
  std::size_t alignment = kRecordAlignment;  // of the end of the append
  bool started_segment = false;
  std::size_t owns_pages_from = SIZE_MAX;  // the least length of a record that owns its pages
};

class SegmentLog {
 public:
  SegmentLog(const DriveOptions& options, std::uint64_t segment_bytes, const DriveId& drive, Disk& disk, SegmentFiles& files,
             Clock& clock, DriveMetrics& metrics)
      : options_(options), segment_bytes_(segment_bytes), drive_(drive), disk_(disk), files_(files), clock_(clock),
        metrics_(metrics), slice_(options.slice_bytes, options.batch_bytes) {}

  // The number of the next segment to be created; call before anything else.
  void continue_at(SegmentNumber next) { next_number_ = next; }
  SegmentNumber next_number() const { return next_number_; }
  // Where the next append of at most `bytes` will stand.
  Result<LogPlace> reserve(std::uint64_t bytes, std::uint64_t next_sequence);
  // Appends at the reserved place. Durable on success.
  Result<void> append(std::vector<ByteView> pieces);
  // The same in two steps, so that several appends share a sync.
  Result<void> append_unsynced(std::vector<ByteView> pieces);
  Result<void> sync();
  // Whether reserve() would stay in this segment.
  bool has_room_for(std::uint64_t bytes) const { return offset_ + bytes <= segment_bytes_; }
  // In place of append(): sets the place aside. False, and nothing is done, when it is small or there is no space.
  // The memory of the pieces stays until none is left.
  bool begin_sliced(const std::vector<ByteView>& pieces);
  // The next slice; durable on success. Never `exhausted`.
  Result<void> write_slice();
  std::size_t sliced_left() const { return gap_.bytes; }
  std::size_t slice_bytes() const { return slice_.bytes(); }
  bool has_slow_syncs() const;
  // Ends the newest segment, if one is open. Returns the length of the segment then, 0 when nothing was done.
  Result<std::uint64_t> seal(std::uint64_t sequence);

 private:
  // What is not yet written of a sliced append.
  struct Gap {
    std::uint64_t offset = 0;
    std::size_t bytes = 0;
    std::deque<ByteView> pieces;
  };

  bool drop_if_cut_short();
  Result<void> cut_failed_write();
  Result<void> start_segment();
  Result<void> write(std::span<const ByteView> pieces, bool direct);
  Result<void> prefill();

  const DriveOptions& options_;
  const std::uint64_t segment_bytes_;
  const DriveId drive_;
  Disk& disk_;
  SegmentFiles& files_;
  Clock& clock_;
  DriveMetrics& metrics_;
  SegmentNumber next_number_ = 1;
  std::uint64_t written_end_ = 0;  // the least size that the file must have
  std::uint64_t prefilled_ = 0;    // zeros may follow up to here
  std::uint64_t slow_syncs_ = 0;   // in a row
  std::uint64_t small_appends_ = 0;  // likewise
  SliceSize slice_;
  Gap gap_;
  SegmentName name_;
  std::string header_;
  std::shared_ptr<File> file_;  // null until there is something to append
  std::uint64_t offset_ = 0;    // its end; 0 while not even the header is written
  bool cut_due_ = false;        // the file may have a part of a failed write beyond offset_
  bool has_unsynced_ = false;
  bool direct_ = false;         // how the reserved append goes out
};

}  // namespace gabion::chunkserver
