// StateHost keeps the state of a group on this node: it opens the best copy among the metadata drives, brings it up to date
// from the log, applies entries to it, copies it to the other drives from time to time so that the log can be cut, moves to
// another drive when its own fails, and takes the state of another member when the log cannot bring it up to date. Before a
// command that divides the group is applied, it has the SplitHost make the state of the new group.
// What returns a task runs on the commit executor; the rest is thread-safe.
#pragma once

#include "common/disk/watched_disk.h"
#include "metadata/level.h"
#include "metadata/log/log.h"
#include "metadata/raft/raft.h"
#include "metadata/raft/turn.h"
#include "metadata/state/state_machine.h"
#include "metadata/state/state_storage.h"
#include "metadata/store/drive_list.h"
#include "metadata/store/state_fetch.h"

namespace gabion::metadata {

// What reads go by, published together.
struct StateView {
  std::shared_ptr<KvStore> store;
  std::shared_ptr<const GroupRange> range;
  std::size_t drive = 0;
  std::shared_ptr<const RecentChanges> changes;
};

// By which the state on a drive is read and flushed, so that one that hangs keeps its own threads alone.
struct WatchedDrive {
  DriveCalls* calls = nullptr;  // nullptr: nobody watches whether it hangs
  Executor threads;
  Executor asking;  // for its free space, which must not wait behind reads
  const WatchedDisk* disk = nullptr;  // nullptr: it is never sick
  Sickness sickness() const { return disk == nullptr ? Sickness::none : disk->sickness(); }
};

// Of the node: where the groups come from that are split off.
class SplitHost {
 public:
  virtual ~SplitHost() = default;
  // The parent's state is open on `drive` of `storage`, and the split is the next command it applies. When this returns, the
  // child has been founded here with its half, durably, if this node is one of its founders. May be asked again for the same.
  virtual task<Result<void>> prepare(SplitRange split, StateStorage& storage, std::size_t drive) = 0;
  // It was applied.
  virtual void divided(GroupId parent, GroupId child) = 0;
  // All that was ever split off here is on all drives that work. Before, a copy of the parent must not be past the split: with
  // it alone, nobody could make the child's state again.
  virtual bool may_copy(GroupId parent) const = 0;
  // The node stops, and no split waits for space any more.
  virtual bool is_ending() const = 0;
};

struct StateCopyStatus {
  bool healthy = false;
  bool primary = false;  // the one that is open
  std::uint64_t covered = 0;  // all entries up to here are durable in it
  std::string error;
  bool suspended = false;  // with the log on its drive, and resumes with it
  bool damaged = false;    // it must be replaced
  bool stale = false;      // the last attempt to renew it failed
  bool resumed = false;    // it was suspended, and has not been renewed since
  bool needs_renewal() const { return healthy && !primary && (damaged || stale || resumed); }
  bool has_failed() const { return !suspended && (!healthy || damaged || stale); }
};

class StateHost final : public raft::ReplicatedState {
 public:
  struct Options {
    Options() = default;
    StateStorage* storage = nullptr;
    Executor readers;     // blocking, brief
    Executor background;  // blocking, long: checkpoints and their copies
    Executor applier;     // runs the state machine; none: the commit executor does
    const DriveList<WatchedDrive>* watched = nullptr;  // nullptr: as if nobody watched any
    Clock* clock = nullptr;
    ClusterId cluster;
    raft::GroupId group = 0;
    StateFetch* fetch = nullptr;  // nullptr: there is nobody to get a state from
    SplitHost* splits = nullptr;
    std::function<bool()> has_other_voters = [] { return false; };  // which can take over from a damaged copy
    std::function<bool()> has_one_drive = [] { return false; };     // for the metadata; thread-safe
  };
  explicit StateHost(Options options);

  // Finds the drive with the newest state and opens it. open() then applies what the log is known to have committed beyond it.
  task<Result<void>> load();
  task<Result<void>> open(MirroredLog& log, raft::EntryReader& entries);
  // For good, once its Raft group is closed. Returns when no reader uses the store any more.
  task<void> close();
  // A drive has no copy from which it could go on, so it should get one soon.
  bool copy_needed() const;
  // The same for the duplicate (state_duplicate.cc).
  bool is_duplicate_due() const;
  bool has_duplicate() const;
  // The open copy is known to be damaged.
  bool is_damaged() const;

  std::uint64_t applied() const override;
  std::uint64_t commands() const;  // how many were applied
  task<Result<std::vector<std::string>>> apply(std::uint64_t index, std::vector<std::string> commands) override;
  Duration blocked_for() const override;
  task<Result<std::uint64_t>> persist() override;
  task<Result<void>> install(NodeId from, std::uint64_t index, std::function<bool()> is_abandoned) override;
  bool is_first_copy_due() const override;
  Room room() override;

  // What to read from, which has all that was ever applied here, or nullptr while there is none. It stays readable while the
  // pointer is held, as far as its drive works; what was read counts if is_current() afterwards: else rows may be gone that
  // another group has by now.
  std::shared_ptr<const StateView> current() const;
  bool is_current(const StateView& view) const { return range_.load(std::memory_order_acquire) == view.range.get(); }
  // The same, when the move to another drive that is under way is over.
  task<std::shared_ptr<const StateView>> settled();
  task<Result<PinnedState>> pin();
  // The log and the storage have got one more drive. On the commit executor.
  void add_drive();
  // The drive has a copy that somebody else made.
  void note_copy(std::size_t drive, std::uint64_t index);
  // The drive is gone, and fail_drive() follows.
  void note_lost(std::size_t drive, std::string why) { set_failed(drive, std::move(why)); }
  // The drive is gone. Moves to another one when the state was there.
  task<Result<void>> fail_drive(std::size_t drive, std::string why);
  // `seen` cannot be read: moves away from it, unless that was done already. A last copy stays open for its other rows.
  // The caller must not hold the view.
  task<Result<void>> move_away(std::weak_ptr<const StateView> seen, Error why);
  // StateStorage::verify_next().
  task<Result<std::string>> verify_next(std::size_t drive, std::string after);
  // A table of the drive's copy is damaged. The next checkpoint repairs a standby copy. The open copy is given up if another can
  // take over, or restored from its duplicate; else it stays in use, as most of its rows are still readable, but counts as
  // failed.
  task<Result<void>> note_damage(std::size_t drive, std::string why);
  // Leaves a damaged open copy once another is sound, and lets the next checkpoint replace the copies that were given up on
  // working drives. True if that checkpoint has become due.
  task<bool> prepare_replacement();
  std::vector<StateCopyStatus> status() const;
  // The drive has a copy that the log can bring up to date. On the commit executor.
  bool can_continue_on(std::size_t drive) const;
  // The log has suspended or resumed a drive: the copy there follows now, instead of with the next entry.
  task<Result<void>> follow_log_now();

  // Runs what blocks, and owns all that it uses, for the state on a drive; on `executor` where nobody watches that.
  template <class Function>
  auto run_for(std::size_t drive, const Executor& executor, Function function) const -> task<std::invoke_result_t<Function&>> {
    if (!is_watched(drive)) return offload(executor, std::move(function));
    return watched(drive).calls->run(watched(drive).threads, std::move(function));
  }

 private:
  struct Opened {
    Opened() = default;
    std::shared_ptr<KvStore> store;
    std::unique_ptr<StateMachine> machine;
  };
  struct Checkpoint {
    Checkpoint() = default;
    bool begun = false;
    std::size_t primary = 0;
    std::uint64_t index = 0;
    std::vector<std::size_t> drives;
    std::vector<Result<void>> results;
    Result<void> flushed;
    Result<void> duplicated;
  };
  struct Duplicate {
    std::size_t drive;
    std::uint64_t covered;
  };
  bool wants_duplicate() const;
  void set_duplicate(std::optional<Duplicate> duplicate, bool is_due);
  task<void> find_duplicate(std::size_t drive);
  Result<void> renew_duplicate(std::size_t drive, std::uint64_t index, const StateStorage::Condition& undivided);
  Result<std::string> verify_with_duplicate(std::size_t drive, const std::string& after);
  // For a flush. The duplicate gives way.
  Result<void> make_room(std::size_t drive);
  bool can_restore() const;
  task<void> restore();
  // The open copy is damaged, and no other can take over. With the turn.
  task<Result<void>> mend_last_copy(std::string why);
  task<Result<void>> open_best();
  static Result<Opened> open_one(StateStorage& storage, std::size_t drive);
  // Applies what the log has up to `last`. An error of the state sets its drive failed; one of the log does not.
  task<Result<void>> replay(std::uint64_t last);
  task<Result<void>> move(std::uint64_t last);
  task<void> record_damage();
  bool has_standby() const;
  void set_damaged(std::size_t drive, const std::string& why);
  // Gives up the copies on drives that the log has given up.
  task<Result<void>> follow_log();
  task<Result<void>> fail_now(std::size_t drive, std::string why);
  Result<std::vector<std::string>> apply_now(std::uint64_t index, const std::vector<std::string>& commands);
  task<Result<std::vector<std::string>>> apply_on_applier(std::uint64_t index, const std::vector<std::string>& commands);
  bool divides(const std::vector<std::string>& commands);
  // The same where one of the commands may divide the group.
  task<Result<std::vector<std::string>>> apply_dividing(std::uint64_t index, std::vector<std::string> commands);
  // Applies one command.
  task<Result<std::string>> divide(std::string command);
  task<Result<void>> prepare(SplitRange split);
  // Flushes and copies while commands are applied; finish() records what came of it.
  task<Checkpoint> make_checkpoint();
  task<void> finish_checkpoint(Checkpoint checkpoint);
  task<Result<void>> replace(std::size_t drive, StateImport& import, std::uint64_t index);
  void set_failed(std::size_t drive, std::string why);
  void set_applied();
  void publish();  // with the mutex
  // Also for those who read from it; tells when the last of them is done.
  std::weak_ptr<KvStore> close_state();
  Error nothing_left() const;
  const WatchedDrive& watched(std::size_t drive) const { return (*options_.watched)[drive]; }
  bool is_watched(std::size_t drive) const { return options_.watched != nullptr && watched(drive).calls != nullptr; }
  std::uint64_t covered_by_all() const;

  const Options options_;
  StateStorage& storage_;
  Turn turn_;  // of the state machine
  MirroredLog* log_ = nullptr;
  raft::EntryReader* entries_ = nullptr;
  std::shared_ptr<KvStore> opened_;  // what the machine works on
  std::unique_ptr<StateMachine> machine_;
  std::map<std::size_t, std::shared_ptr<KvStore>> hanging_;  // by drive that hangs or is slow, as closing would wait for it
  std::weak_ptr<KvStore> closed_;  // the last one
  TimePoint next_restore_ = TimePoint::min();  // damage that a restore does not end must not cause one after another
  std::uint64_t restores_ = 0;  // what was found before the last one concerns files that are gone
  std::atomic<Level> level_{0};
  std::future<Room> room_asked_;  // of a watched drive, and not answered in time
  Room room_ = Room::ample;       // its last answer
  std::uint64_t reached_ = 0;  // the highest entry that was ever applied or must be
  TimePoint ample_until_{};    // a watched drive is not asked for its space again before
  std::optional<TimePoint> applying_since_;  // on the applier
  std::atomic<std::uint64_t> divisions_{0};  // that were applied, or are about to be

  mutable std::mutex mutex_;
  std::shared_ptr<const StateView> view_;  // of opened_, once it is up to date
  std::atomic<const GroupRange*> range_{nullptr};  // of view_
  std::size_t primary_ = 0;
  std::uint64_t applied_ = 0;
  std::uint64_t commands_ = 0;
  std::vector<StateCopyStatus> copies_;
  std::optional<Duplicate> duplicate_;
  bool is_duplicate_due_ = true;
};

}  // namespace gabion::metadata
