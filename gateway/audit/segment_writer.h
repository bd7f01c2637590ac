// Writes the segments of a log, keeps their copies, and removes old ones. Without a key, a segment is one plaintext file, as
// release 0.6.0 expects. With one, it is encrypted and on several disks. If a write fails on all of them, a new segment is begun,
// on other disks if there are any. Nothing is written to a disk that has little space left, as that is for what clients store.
//
// One thread calls all of it but segments() and plaintext_bytes(), which any may.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <vector>

#include "common/disk/disk.h"
#include "common/task.h"
#include "gateway/audit/segments.h"

namespace gabion::gateway::audit {

struct Keeping {
  std::uint64_t segment_bytes = 32 * MiB;  // a new one is begun past it, and every day (UTC)
  std::uint64_t free_bytes = 64 * MiB;     // that a disk must have left
  std::uint64_t bytes = 10 * GiB;          // older segments are removed past it
  Duration time = std::chrono::hours(24 * 90);
  NodeKey key;
  bool is_plaintext = false;     // even with a key
  std::vector<Disk*> witnesses;  // also get the list of segments, so that the loss of a whole log shows
};

struct LogDisks {
  std::vector<Disk*> staying;       // in order of preference
  std::vector<Disk*> leaving = {};  // are read, but their copies do not count
  std::size_t copies = 1;
  bool operator==(const LogDisks&) const = default;
};

class SegmentWriter {
 public:
  // Makes the folder on every disk. It is not made again: a disk without it was wiped, and is somebody else's to fill.
  SegmentWriter(LogDisks disks, Keeping keeping, Clock& clock);
  // A segment of the last run was on none of the disks at the start.
  bool has_lost_segments() const { return has_lost_segments_; }

  // On success the lines are on all copies, and durable on one. Otherwise none of it counts, and the same is to be given again.
  // `lines` are whole records, and follow the one of this number.
  Result<void> append(std::uint64_t behind, std::string_view lines);
  // Makes all copies durable.
  void sync();

  // Up to which record all is old enough to go, or too much; 0: nothing is.
  std::uint64_t expired(WallMicros now) const;
  void remove_through(std::uint64_t sequence);

  // Forgets the copies on disks that are not among these, and finds those on new ones.
  void use_disks(LogDisks disks);
  // Gives one segment the encrypted copies that it lacks, on `copier`, and removes its short or plaintext ones. False: there is
  // nothing to do now. The other calls may be made meanwhile.
  task<bool> repair_one(Executor copier);

  std::vector<Segment> segments() const;
  std::uint64_t plaintext_bytes() const;

 private:
  struct OpenCopy {
    Result<void> sync() { return std::exchange(is_synced, true) ? Result<void>() : file->sync(); }
    Disk* disk = nullptr;
    std::unique_ptr<File> file;
    bool is_synced = true;
  };

  bool encrypts() const { return !keeping_.is_plaintext && keeping_.key.is_set(); }
  std::size_t wanted_copies() const { return encrypts() ? std::min(disks_.copies, disks_.staying.size()) : 1; }
  // The staying disks with a whole, encrypted copy.
  std::vector<Disk*> holders(const Segment& segment) const;
  bool needs_repair(const Segment& segment) const;
  void finish_repair(Segment& segment, std::vector<SegmentCopy> made);

  bool must_turn(WallMicros time, std::size_t bytes) const;
  Result<void> begin(std::uint64_t behind, const Place& opening);
  Result<void> on_open_copies(const std::function<Result<void>(OpenCopy&)>& action, std::size_t most = SIZE_MAX);
  SegmentCopy& current_copy(const Disk* disk);
  void close_failed(std::size_t index);
  void close();

  void load_list();
  void save_list();
  void remove_expired_again();

  LogDisks disks_;
  const Keeping keeping_;
  Clock& clock_;
  std::vector<OpenCopy> open_;  // of the last segment; none: a new one must be begun
  TimePoint opened_at_{};
  std::map<std::uint64_t, TimePoint> next_repair_;  // by Segment::first
  SegmentList list_;                                // as it was saved
  bool has_lost_segments_ = false;
  mutable std::mutex mutex_;
  std::vector<Segment> segments_;  // changed by the one thread, under mutex_
};

}  // namespace gabion::gateway::audit
