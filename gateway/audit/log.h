// Log is the audit log of one node: a Trail that keeps what it is told, in a chain of records (chain.h) in segments (segments.h).
//
// Whoever records something leaves its text in a queue in memory; one writer gives the records their places in the chain, writes
// and syncs them, once a second or as soon as somebody waits for one: all that wait share a sync. When no disk takes them the
// queue fills, and what finds it full is lost, counted, and said by a record once there can be one. What somebody waits for
// is never lost that way: the caller learns that it is not durable. A copy of the queue outlives a kill (crash_buffer.h). If the
// last run did not stop and left no such copy, or if segments have disappeared, the log records a gap.
//
// Thread-safe. `writer` runs one thing at a time and may block. Everything handed in outlives it; stop() comes before the end.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "common/async.h"
#include "common/clock.h"
#include "common/crypto/digest.h"
#include "common/disk/crash_buffer.h"
#include "common/metrics.h"
#include "common/stop_flag.h"
#include "gateway/audit/chain.h"
#include "gateway/audit/segment_writer.h"
#include "gateway/audit/trail.h"

namespace gabion::gateway::audit {

struct LogOptions {
  NodeId node{};
  std::string version;  // of the program
  bool strict = false;  // see Trail
  Keeping keeping;
  std::shared_ptr<CrashBuffer> crash_buffer;  // optional
  std::size_t queue_bytes = 16 * MiB;
  // Written before the second is over. Small, as the commits of clients wait behind it at its drive.
  std::size_t batch_bytes = 128 * KiB;
  Duration flush_interval = std::chrono::seconds(1);
  Duration checkpoint_interval = std::chrono::seconds(10);
  std::uint64_t checkpoint_records = 10'000;
};

struct LogStatus {
  bool works = true;
  std::uint64_t records = 0, lost = 0;  // since the node started
  std::uint64_t last = 0;               // the number of the newest durable record
  std::string checkpoint;               // the newest, its whole line
};

class Log final : public Trail {
 public:
  // Finds out where the log ends, and goes on there. Blocks.
  Log(LogOptions options, LogDisks disks, const SigningKey& key, Executor writer, Clock& clock);
  ~Log() override;
  void start();
  // What was recorded is durable, if it can be, and a checkpoint vouches for all of it.
  task<void> stop();

  // As in SegmentWriter, and done soon. After the first call, segments are encrypted and get their copies, on `copier`.
  void use_disks(LogDisks disks, Executor copier);
  std::uint64_t plaintext_bytes() const { return segments_.plaintext_bytes(); }

  bool is_strict() const override { return options_.strict; }
  bool works() const override { return works_; }
  void record(const Event& event) override;
  task<Result<void>> record_durably(std::span<const Event> events) override;

  LogStatus status() const;
  // Since the start.
  const Counter& records() const { return records_; }
  const Counter& lost() const { return lost_; }
  // Durable records alone. Blocks.
  Result<Page> read(const Cursor& from, std::size_t most) const;
  Cursor find(WallMicros time) const { return find_time(segments_.segments(), time); }
  std::uint64_t bytes_behind(const Cursor& cursor) const { return audit::bytes_behind(segments_.segments(), cursor); }

 private:
  enum class Room { bounded, always };
  std::uint64_t enqueue(std::string_view text, Room room);  // how many were taken so far
  task<Result<void>> wait_for(std::uint64_t count);
  void push(WallMicros time, std::string_view text);  // under mutex_
  task<void> tick();
  task<void> repair();

  // On the writer.
  void go_on_from_end();
  bool recover_queue(std::uint64_t written);
  void chain_gap(std::string_view cause);
  void finish();
  void flush();
  void take_queue();
  void chain(WallMicros time, std::string_view rest);
  void chain_own(std::string_view type, std::string_view name, std::uint64_t number);
  void chain_checkpoint();
  void write();
  bool write_lines();

  const LogOptions options_;
  const SigningKey& key_;
  const Executor writer_;
  Clock& clock_;
  SegmentWriter segments_;
  Gate gate_;
  StopFlag stopping_;
  std::atomic<bool> works_{true};
  std::atomic<std::uint64_t> durable_{0};  // the number of the newest durable record
  Counter records_, lost_;

  // Guarded by mutex_, as is the crash buffer. Each entry of the queue is its time, its length and its text.
  mutable std::mutex mutex_;
  std::string queue_;
  std::uint64_t queued_ = 0;         // since the start
  std::uint64_t lost_in_queue_ = 0;  // since it was taken last
  bool woken_ = false;
  std::string newest_checkpoint_;

  // The writer's.
  bool is_started_ = false;
  Executor copier_;
  std::string taken_;
  std::uint64_t taken_count_ = 0, kept_count_ = 0;  // of what was queued: has a place in the chain, is durable
  std::string lines_;                               // in the chain and not durable yet
  std::uint64_t behind_ = 0;                        // the number of the record before the first of them
  std::uint64_t last_ = 0;
  std::string hash_;
  std::string checkpoint_;       // the last among lines_
  std::uint64_t unvouched_ = 0;  // records behind the last checkpoint
  TimePoint vouched_at_{};
  Digest digest_{DigestKind::sha256};
};

}  // namespace gabion::gateway::audit
