// MirroredLog is a node's metadata log: the same segments on every metadata drive that works, so that an
// acknowledged command survives as long as one of them does.
//
// A batch is acknowledged when all working replicas synced it and enough of them work. A write or sync that fails takes
// its replica out until it is opened again: the others first agree durably on a new epoch without it. At opening, only
// members of the newest epoch decide what the log holds; the others are made equal to them, unless they went on by themselves,
// which is refused: either side may have acknowledged what the other does not have. Entries within it that are damaged
// on every drive stay so, for whoever knows whether they are still needed; a damaged end is not accepted.
// Runs on the executor of its caller (one task at a time), its file operations on those of the drives. status() is thread-safe.
#pragma once

#include <deque>
#include <map>
#include <mutex>

#include "common/async.h"
#include "common/crypto/node_key.h"
#include "common/disk/drive_calls.h"
#include "common/rng.h"
#include "metadata/log/log_merge.h"
#include "metadata/log/log_replica.h"

namespace gabion::metadata {

struct LogDrive {
  LogDrive(DriveId drive, Disk* where, Executor runs_on, DriveCalls* watched = nullptr)
      : id(drive), disk(where), executor(std::move(runs_on)), calls(watched) {}
  DriveId id;
  Disk* disk;  // nullptr: the drive is missing
  Executor executor;
  DriveCalls* calls;  // nullptr: nobody watches whether the drive hangs
};

struct LogOptions {
  std::vector<LogDrive> drives;
  std::size_t required = 1;    // fewer working replicas (of those configured) refuse every append
  bool allow_new = false;      // start a new log when all drives are there and empty
  std::size_t segment_bytes = 8 * MiB;
  // Whether to suspend a replica whose drive rejects a write, instead of refusing the write. Empty: never.
  std::function<bool(std::size_t drive)> can_spare;
  // Runs after replicas were left behind, before anything more is acknowledged. A sick drive cannot record that it is stale.
  std::function<task<void>()> left_behind;
  // Whether a replica that is the only one keeps duplicates of its segments. Empty: never.
  std::function<bool()> keeps_duplicate;
  NodeKey key;  // encrypts the commands
};

struct LogEntry {
  std::uint64_t index = 0;
  std::string command;
};

struct LogReplicaStatus {
  DriveId drive;
  bool healthy = false;
  std::string error;  // why not
  bool suspended = false;  // its drive is full, read-only or slow; it can be resumed
};

class MirroredLog {
 public:
  static task<Result<std::unique_ptr<MirroredLog>>> open(LogOptions options, Rng& rng);

  // Gives the commands the next indexes, in order. unavailable and exhausted: nothing happened. unknown_outcome: they may be
  // found after the next opening; nothing more is accepted until then.
  task<Result<void>> append(const std::vector<std::string>& commands);
  // Whether each working replica has the space for another segment; takes it where it can.
  task<bool> hold_spare();
  bool has_spare() const { return spare_; }
  // The last look found none.
  bool tight() const { return tight_; }
  bool is_tail_half_full() const { return segments_.rbegin()->second >= segment_bytes_ / 2; }
  // The entries from `from` on, as far as the segment that holds it goes; never empty unless `from` is past the end.
  task<Result<std::vector<LogEntry>>> read(std::uint64_t from);
  // The same without those that are damaged on every drive. `next`: where to go on.
  struct Scanned {
    Scanned() = default;
    std::vector<LogEntry> entries;
    std::uint64_t next = 0;
  };
  task<Result<Scanned>> scan(std::uint64_t from);
  // What is appended from now on is not in a segment with what was before.
  task<Result<void>> begin_segment();
  // Drops whole segments whose entries are all below `index`.
  task<void> truncate(std::uint64_t index);
  // Takes a drive out, as after a failed sync.
  task<void> fail(std::size_t drive, std::string why);
  // Takes a drive out in the same way, unless too few would remain. Unlike a failed one it can be resumed.
  task<void> suspend(std::size_t drive);
  // Ends the waiting for a drive, so that the task that is under way suspends it and continues. Call suspend() next. Like add(),
  // it may be called while another task runs.
  void stop_waiting_for(std::size_t drive);
  // conflict: the drive has another log, or a history that this one does not continue.
  task<Result<void>> check_new(LogDrive drive);
  // A further replica, which is suspended. After check_new().
  void add(const LogDrive& drive);
  // Makes a suspended replica equal to the others, and a member again. After an error it is still suspended, unless its drive
  // failed.
  task<Result<void>> resume(std::size_t drive);
  // Records durably that all was acknowledged, so that the next opening notices the slightest loss.
  task<void> close();

  std::uint64_t first_index() const { return segments_.begin()->first; }
  std::uint64_t last_index() const { return next_index_ - 1; }
  std::uint64_t bytes() const { return bytes_; }
  bool healthy(std::size_t drive) const;
  std::size_t healthy_count() const;
  bool suspended(std::size_t drive) const;
  std::vector<LogReplicaStatus> status() const;

 private:
  friend class LogOpening;
  struct Call : DriveCalls::Call {
    std::atomic<bool> finished{false};
    Result<void> result;  // once it is finished
  };
  struct Replica {
    Replica(const LogDrive& drive, std::uint64_t segment_bytes) : id(drive.id), executor(drive.executor), calls(drive.calls) {
      if (drive.disk != nullptr) files = std::make_shared<LogReplica>(*drive.disk, segment_bytes);
    }
    DriveId id;
    Executor executor;
    DriveCalls* calls;
    std::shared_ptr<LogReplica> files;
    std::vector<std::shared_ptr<Call>> unanswered;  // under way, or finished after the waiting had ended
    bool late = false;                              // no call is started or waited for
    bool healthy = false;
    bool suspended = false;
    std::string error;
  };
  struct Outcome {
    Outcome() = default;
    Outcome(std::size_t which, Result<void> what) : replica(which), result(std::move(what)) {}
    std::size_t replica = 0;
    Result<void> result;
  };
  // Owns what it uses: it may still run when its drive was given up.
  using Operation = std::function<Result<void>(LogReplica&)>;

  explicit MirroredLog(const LogOptions& options);
  static std::shared_ptr<Call> start_call(Replica& replica, Operation operation);
  // deadline: the drive was not waited for, and may still carry the operation out.
  task<Outcome> run_one(std::size_t replica, Operation operation);
  // Runs the operation on all healthy replicas (or the first few) at once.
  task<std::vector<Outcome>> run_all(Operation operation, std::size_t at_most = SIZE_MAX);
  bool enough() const;
  void set_failed(std::size_t replica, std::string why);
  void set_suspended(std::size_t replica, std::string why);
  // One of the two, depending on the error.
  void take_out(std::size_t replica, const Error& error);
  // After replicas failed: the others agree on a new epoch, and the failed ones are told so if they can be.
  task<void> exclude(std::vector<std::size_t> failed);
  // Agrees on the next epoch with those that work.
  task<void> write_members();
  Members members() const;
  void begin_branch();  // others than before are to go on
  task<Result<void>> append_batch(std::string batch, std::size_t count);
  task<Result<void>> roll();
  // Sorts what happened on the replicas: failed ones are set so. The error when the operation must be taken back.
  std::optional<Error> settle(std::vector<Outcome> outcomes, std::vector<std::size_t>& failed);
  // Undoes what was refused because of `why`, and gives the error for the caller.
  task<Error> take_back(Operation operation, std::vector<std::size_t> failed, Error why);
  task<Result<MergedSegment>> read_merged(std::uint64_t first, std::uint64_t last);
  // Any error but a full or late drive fails the replica.
  task<Result<void>> run_on_suspended(std::size_t replica, Operation operation);
  task<Result<void>> copy_segments_to(std::size_t replica);
  std::uint64_t last_of_segment(std::uint64_t first) const;

  const std::size_t required_;
  const std::size_t segment_bytes_;
  const std::function<bool(std::size_t)> can_spare_;
  const std::function<task<void>()> left_behind_;
  const std::function<bool()> keeps_duplicate_;
  const NodeKey key_;
  std::deque<Replica> replicas_;
  mutable std::mutex status_mutex_;  // of `healthy`, `suspended` and `error`, which only the owner's executor changes

  LogId id_;
  LogId opening_;  // random, names the branches that this process begins
  std::uint64_t epoch_ = 0;
  std::vector<DriveId> agreed_;  // the members of the last epoch
  std::vector<LogBranch> branches_;
  std::uint64_t next_index_ = 1;
  std::uint64_t committed_ = 0;
  std::uint64_t bytes_ = 0;
  bool spare_ = false;   // there is space for another segment
  bool tight_ = false;
  bool broken_ = false;  // entries that were not acknowledged may be in it
  std::map<std::uint64_t, std::uint64_t> segments_;  // first index -> size; the last one is appended to
};

}  // namespace gabion::metadata
