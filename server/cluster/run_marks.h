// RunMarks finds drives and metadata that were put back to an earlier copy. A node counts its progress in a record of group 0,
// and then writes the same mark to each of its drives: at its start, every few seconds while it stores data, and at a clean stop.
//   A drive with an older mark, or one that was not closed at its mark, may lack shards. Its mark says where their check goes on.
//   A drive with a newer mark than the record shows that the metadata has lost acknowledged changes.
//   So does a newer mark in the host's state folder. The node then starts, and reports a rollback (metadata/rollback.h).
// Each node also remembers the marks of the others, and tells them when they start: see mark_witnesses.h.
// For the node's background executor, except where it says otherwise. What it is given outlives it.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>

#include "common/rng.h"
#include "common/rpc/rpc.h"
#include "maintenance/health/health_records.h"
#include "server/cluster/local_drives.h"

namespace gabion::serve {

inline constexpr const char* kRunMarkFile = "run";
inline constexpr const char* kLeftBehindFile = "left-behind";

// Of the drive's mark; 0 without a readable one.
std::uint64_t run_mark_count(Disk& disk);

class RunMarks final : public rpc::Handler {
 public:
  struct Needs {
    ClusterId cluster;
    NodeId self;
    LocalDrives& drives;
    const Config& config;
    Executor blocking;
    Clock& clock;
    Rng& rng;
  };
  // Reads the marks of the drives and of the host. Blocks.
  explicit RunMarks(const Needs& needs);

  // The newest mark that the metadata drives had at the start.
  const gateway::data::RunMark& of_metadata() const { return of_metadata_; }
  // Another process has marked this drive after all that this one started with. Blocks; thread-safe.
  bool is_from_later_run(Disk& disk) const;
  // A metadata drive for which this is true gets no mark, as that would vouch for its log.
  void skip_when(std::function<bool(const DriveId&)> lacks_log) { lacks_log_ = std::move(lacks_log); }
  // denied: other drives prove that the metadata drives are older, and the operator has not accepted that. For a single node,
  // before its log is opened, which would begin a history of its own on those drives.
  Result<void> check_drives() const;
  // The next mark may be seconds away when the log goes on without a drive. So this tells all writable drives which ones
  // are `stale`, and at which count, unless they know. A newer mark on such a drive shows that it has returned. `gate` holds late
  // writes.
  task<void> note_left_behind(std::set<DriveId> stale, Gate& gate, Clock& clock);
  void forget_witnesses() { ++note_; }  // a drive may have returned and left again
  bool has_left_behind() const { return !stale_.empty(); }
  bool has_told(const DriveId& drive) const { return told_.contains(drive) && told_.at(drive) == note_; }
  // Whether every writable metadata drive was. Blocks.
  bool was_left_behind(const std::vector<OpenDrive>& unwritable) const;
  // The value of --accept-older-metadata for a start with these drives.
  std::string override_code() const;
  // denied: the drives have seen more than this metadata, and the operator has not accepted that. Changes nothing.
  task<Result<void>> check_metadata(Context ctx, metadata::Metadata& metadata);
  // Doubts the drives that are not known to be whole, and sets the first mark. `fresh`: the node has never stored anything.
  task<Result<void>> begin(Context ctx, metadata::Metadata& metadata, bool fresh);
  // denied: the metadata has gone back while this node was running.
  task<Result<void>> advance(Context ctx, WallMicros recovered_us);
  // How many marks all nodes have committed.
  task<Result<std::uint64_t>> count_all(Context ctx);
  void set_leads_alone(bool alone) { leads_alone_ = alone; }
  // Once the drives are closed.
  task<void> mark_closed();

  // Any record of group 0 that has changed. Thread-safe.
  void follow(const metadata::Record& record);
  // Method::run_mark: the WitnessedMark of the node that asks. Thread-safe.
  task<Result<rpc::Reply>> handle(Context ctx, rpc::Peer peer, rpc::Method method, std::string header, Bytes payload) override;
  // Another process has run as this node since this one last did, as after a snapshot of the memory was resumed.
  bool is_overtaken() const { return heard_count_ > count_; }

 private:
  using Mark = gateway::data::RunMark;
  using Stored = metadata::Stored<Mark>;

  task<Result<Stored>> read_record(Context ctx, metadata::RecordFollower& records) const;
  Result<void> refuse_if_any(const std::function<bool(const Mark&)>& is_newer) const;
  task<Result<void>> note_if_rolled_back(Context ctx, metadata::Metadata& metadata, Mark record, WallMicros recovered_us);
  task<void> write_host_mark();
  task<Result<void>> set_mark(Context ctx, Stored record, WallMicros recovered_us);
  void witness(const std::string& key, const Mark& mark);
  task<void> write_marks(bool closed);
  Mark left_behind_note();
  task<void> write_left_behind(LocalDrive& drive);
  Result<void> write_beside_marker();
  void tell_marker();

  const std::string key_, owner_;
  const std::string host_folder_, host_mark_name_;  // finding them takes calls to the drives, which may hang later
  LocalDrives& drives_;
  const Config& config_;
  const Executor blocking_;
  Clock& clock_;
  const std::uint64_t token_;
  std::map<DriveId, Mark> found_;  // at the start
  Mark of_metadata_, of_host_;
  bool host_write_failed_ = false;
  std::uint64_t newest_at_start_ = 0;
  std::function<bool(const DriveId&)> lacks_log_ = [](const DriveId&) { return false; };
  std::set<DriveId> stale_, being_told_;
  std::uint64_t note_ = 0;                 // counts the changes of stale_
  std::map<DriveId, std::uint64_t> told_;  // the latest note that a drive has stored
  std::uint64_t marker_told_ = 0;
  std::map<std::string, std::uint64_t> marker_lacks_;  // by drive id: the count at which it was left behind
  bool leads_alone_ = false;
  std::uint64_t written_ = 0;  // as in RunMark
  metadata::RecordFollower* records_ = nullptr;
  Mark mark_;  // the last that was committed
  std::atomic<std::uint64_t> count_{0}, heard_count_{0};
  std::mutex mutex_;
  std::map<std::string, std::uint64_t> witnessed_;  // guarded by mutex_
};

}  // namespace gabion::serve
