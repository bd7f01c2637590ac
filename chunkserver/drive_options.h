// What can be set about a drive engine, and what it reports. Plain data.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <mutex>
#include <string>

#include "common/bytes.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/metrics.h"
#include "common/result.h"
#include "common/task.h"

namespace gabion {
class DriveCalls;
class WatchedDisk;
}  // namespace gabion

namespace gabion::chunkserver {

struct DriveOptions {
  std::string name = {};  // in errors for clients, such as "n1/disk2"; empty: the drive's ID
  // 0: the 128th part of the drive, between 32 and 256 MiB.
  std::uint64_t segment_bytes = 0;
  // One write and one sync carry at most so much.
  std::size_t batch_bytes = 16 * MiB;
  std::size_t batch_operations = 1024;
  // While tenants share the drive they carry less (slice_size.h), but never less than this.
  std::size_t slice_bytes = 256 * KiB;
  // Appends of at least so much go past the page cache, and so do reads of as much that were not made lately.
  std::size_t direct_bytes = 128 * KiB;
  // A drive whose syncs all take this long is treated as a hard disk: zeros are written ahead of its small appends.
  Duration slow_sync = std::chrono::milliseconds(3);
  std::size_t prefill_bytes = 2 * MiB;
  // On such a drive, a put with more to come waits at most so long for a later one to share its sync with.
  Duration sync_deferral = std::chrono::milliseconds(500);
  // See read_order.h. For nodes with enough drives that a download need not read one of them in parallel.
  bool orders_reads = false;
  // Shards of at least this size are freed by punching holes. Smaller holes would fragment the file system.
  std::size_t hole_bytes = 512 * KiB;
  // The file system frees an extent only when all of it is unused, as btrfs does. Holes then count as garbage.
  bool frees_whole_extents = false;
  // Operations that may wait for the writer; more are turned away with `exhausted`.
  std::size_t queue_operations = 16384;
  // Space kept for removes and compaction: the larger of a share of the drive and a number of segments.
  double reserve_share = 0.02;
  std::uint64_t reserve_segments = 2;
  // A segment is rewritten when so much of it is garbage; half as much suffices when the drive is nearly full, and a
  // hundredth when it is full.
  double compact_garbage = 0.4;
  std::uint64_t compact_bytes_per_second = 64 * MiB;
  // Compaction awaits this before each step, if it is set. Thread-safe. Urgent: the drive is nearly full.
  std::function<task<void>(bool is_urgent)> pace = {};
  // What was removed is in no segment any more after this time.
  Duration erase_within = std::chrono::hours(14 * 24);
  Duration compact_pause = std::chrono::seconds(10);  // between looks for work
  Executor patient_readers;                      // for reads that are to give way to all others; none: as those
  DriveCalls* calls = nullptr;  // by which somebody watches whether the drive hangs; nullptr: nobody does
  const WatchedDisk* watched = nullptr;  // says whether the drive is slow or read-only; nullptr: it never is
  // The index is flushed after so many bytes of log, so that a start after a crash re-reads little.
  std::uint64_t index_flush_bytes = 64 * MiB;
  std::size_t open_segments = 64;  // files kept open for reading, with up to two descriptors each
};

struct DriveMetrics {
  Counter puts, removes, reads, read_bytes, written_bytes, batches, sliced_batches, passing_batches, deferred_batches, syncs;
  Counter corrupt_reads, refused_full, index_rebuilds;
  Counter compacted_segments, compacted_bytes, freed_bytes, punched_bytes, erased_bytes, prefilled_bytes;
  Gauge compacting_segment, compaction_paused;
  Gauge failed;
  Histogram sync_latency;

  // `labels` names the drive, e.g. R"(drive="...")".
  void register_in(MetricsRegistry& registry, const std::string& labels) const;
};

// Whether a drive works. Once failed it stays so; a damaged index passes when it has been made anew. Thread-safe.
class DriveCondition {
 public:
  explicit DriveCondition(DriveMetrics& metrics) : metrics_(metrics) {}
  bool failed() const { return failed_.load(std::memory_order_acquire); }
  void fail(const Error& cause);
  std::string reason() const;
  bool index_damaged() const { return index_damaged_.load(std::memory_order_acquire); }
  void set_index_damaged(bool damaged);
  bool usable() const { return !failed() && !index_damaged(); }
  // Why it is not usable.
  Error error() const { return {Errc::unavailable, "the drive cannot be used: " + reason()}; }

 private:
  DriveMetrics& metrics_;
  std::atomic<bool> failed_{false};
  std::atomic<bool> index_damaged_{false};
  mutable std::mutex mutex_;
  std::string reason_;
};

}  // namespace gabion::chunkserver
