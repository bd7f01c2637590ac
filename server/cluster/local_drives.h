// LocalDrives are the drives of this node with their engines and threads: opened, watched, given up when they fail, and
// added while the node serves. Constructed and changed on the thread that composes the node, once it serves on one executor;
// what others read is atomic. Engines stay until the end, as tasks may still ask them; that of a lost drive lets go of
// its files, so that it can be unmounted.
//
// A drive may stop answering instead of failing. Whoever asked it then waits, and the thread that made the call is lost, which
// must be one of the drive's own: others reach it through `disk`. After a while it is given up, and all that wait for it go on.
// Until it responds it cannot be closed, and the process has to end without it. A drive that hung or could not be read is down,
// and returns when that is over. One that failed a sync, was changed under the node or stays unreadable is lost. If it is
// mounted again, it is opened as a new LocalDrive, which takes the place of the lost one.
#pragma once

#include <boost/asio/thread_pool.hpp>
#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "chunkserver/drive_store.h"
#include "chunkserver/rocks_index.h"
#include "common/disk/drive_calls.h"
#include "common/disk/patient_disk.h"
#include "common/disk/watched_disk.h"
#include "common/metrics.h"
#include "common/pace.h"
#include "server/cluster/check_progress.h"
#include "server/cluster/drive_folders.h"
#include "server/cluster/drives.h"
#include "server/config/config.h"
#include "server/config/threads.h"

namespace gabion::serve {

// One drive with its engine and its threads. Members are destroyed in reverse: threads stop before what they use goes.
struct LocalDrive {
  LocalDrive(OpenDrive drive, Clock& clock, const Config& config);
  // Makes it a metadata drive for good. Only before the metadata is opened.
  Result<void> take_metadata();
  void start_metadata_threads();
  const DriveId& id() const { return open.identity.drive; }
  bool takes_writes() const { return up && !files.is_read_only(); }
  bool is_well() const { return up && files.sickness() == Sickness::none; }
  // It stores and serves no shards meanwhile, but stays up for the metadata and everything else.
  bool is_rebuilding_index() const { return up && store->is_rebuilding_index(); }
  bool serves_shards() const { return up && !store->is_rebuilding_index(); }
  OpenDrive open;
  WatchedDisk files;  // for the engine and the metadata
  DriveCalls calls;
  chunkserver::DriveMetrics metrics;
  std::unique_ptr<chunkserver::RocksIndex> index;
  std::unique_ptr<chunkserver::DriveStore> store;  // null when it could not be opened
  std::unique_ptr<IoThread> writer;
  asio::thread_pool readers;
  std::unique_ptr<IoThread> patient;  // reads for what moves data, which clients do not wait for
  PatientDisk disk;                // for all but the engine and the metadata
  std::unique_ptr<IoThread> log;  // of the metadata's log; metadata drives only
  std::unique_ptr<IoThread> asking;  // how much space the metadata has left; the same
  bool tried = false;              // to be opened
  bool has_rebuild_task = false;   // which takes the steps of a rebuild of its index
  bool let_go = false;             // lost, and its files are closed
  bool is_closing = false;         // let_go() has not ended yet
  // Since when its identity cannot be read. A lost drive returns only after that was seen: a failed sync alone is final.
  std::optional<TimePoint> away_since;
  std::atomic<bool> up{false};
  std::atomic<std::uint64_t> total_bytes{0}, available_bytes{0}, shard_bytes{0}, shards{0};
  std::atomic<WallMicros> garbage_since{0};  // as DriveStatus has it
  std::atomic<std::uint64_t> garbage_bytes{0};
  // How often it was found that it may lack shards, and for how many of those times all that it lacks is queued for repair.
  std::atomic<std::uint64_t> doubts{0}, doubts_checked{0};
  std::uint64_t suspicions() const { return doubts + (store ? store->losses() : 0); }
  bool is_incomplete() const { return doubts_checked != suspicions(); }
  bool awaits_check() const { return serves_shards() && is_incomplete(); }
  CheckProgress check;
  std::uint64_t check_suspicions = 0;  // when the lap of `check` began
  CheckProgress current_check() const { return check_suspicions == suspicions() ? check : CheckProgress{check.next, 0}; }
  std::atomic<std::uint64_t> metadata_bytes{0};
  std::uint64_t marked = 0;  // the count of the run mark that this process wrote last
  bool missed_mark = false;  // so the node could not start with this drive as its only metadata drive
  std::string problem;       // that was found outside LocalDrives::watch(), which then gives the drive up
  std::uint64_t examinations = 0;
  DriveFolders folders;
  std::string outage;      // why it is down or lost
  bool is_lost = false;
  std::string read_error;  // of the last probe
  Duration probe_time{0};       // of the last probe that ended, unless the drive is slower than its peers
  bool has_slow_syncs = false;  // all probes have been slow for a while
  std::string copy_error;  // why it cannot get its copy of the metadata
  TimePoint next_opening = TimePoint::max(), next_copy = TimePoint::min();  // attempts
  bool locked_late = false;  // by the prober, after open.rejection
  std::unique_ptr<IoThread> prober;
};

class LocalDrives {
 public:
  LocalDrives(const Config& config, Clock& clock, MetricsRegistry& registry);

  // For the names of the drives. Before engines are opened.
  void set_node(NodeId node) { node_ = node; }
  // For compaction. Before start(); it outlives stop().
  void set_pace(gateway::data::Pace& pace) { pace_ = &pace; }
  // Logs a notice for each device that holds several drives.
  void log_shared_devices() const;
  // Takes the drives over, with threads and no engines yet.
  void adopt(std::vector<OpenDrive> drives);
  // Those that the cluster does not count any more: they are not opened.
  void drop(const std::function<bool(const DriveId&)>& unwanted);
  // Each drive scans its newest segment on its own thread. A drive that cannot be opened is logged and is not up. Blocks.
  void open_engines();
  // Adopts one more, or one that was let go, while the node serves.
  task<LocalDrive*> add(OpenDrive drive);
  // For a drive that could not be opened. True if it is up now.
  task<bool> retry_engine(LocalDrive& drive);
  // Nothing touches the directory of a lost drive any more once this returns, or keeps it mounted unless the drive hangs.
  task<void> let_go(LocalDrive& drive);
  void start();         // compaction
  task<void> stop();    // seals; after whoever uses the stores has ended
  // Some drive does not answer.
  bool hangs() const;

  const std::vector<std::unique_ptr<LocalDrive>>& all() const { return drives_; }
  LocalDrive* find(const DriveId& id) const;  // nullptr: it is not here
  std::vector<Disk*> metadata_disks() const;
  std::vector<std::string> devices() const;
  std::vector<Disk*> disks() const;
  std::vector<Disk*> disks_up() const;
  const GrowingCache& index_cache() const { return index_shared_.cache(); }

  // Gives up drives that have not answered for too long. Never waits for one.
  void give_up_hanging();
  // Examines the drives: one that was pulled or wiped may keep answering from open files, and its identity file shows that.
  // `final_problem` gives other reasons to lose a drive. `changed` is called when one goes down, returns or is lost.
  task<void> watch(std::function<std::string(const LocalDrive&)> final_problem, std::function<task<void>(LocalDrive&)> changed);

 private:
  using Engine = Result<std::unique_ptr<chunkserver::DriveStore>>;
  LocalDrive& adopt_one(OpenDrive open);
  Engine open_engine(LocalDrive& drive);
  void opened(LocalDrive& drive, Engine engine);
  // unavailable and denied may pass. Any other error is final.
  task<Result<void>> examine(LocalDrive& drive);
  void register_metrics(LocalDrive& drive);

  const Config& config_;
  Clock& clock_;
  MetricsRegistry& registry_;
  NodeId node_{};
  gateway::data::Pace* pace_ = nullptr;
  chunkserver::RocksShared index_shared_;
  std::vector<std::unique_ptr<LocalDrive>> drives_;
  std::vector<std::unique_ptr<LocalDrive>> dropped_;  // the metadata's log or the audit log may still be on them
};

// An error if a new drive would be temporary in a way that none of the node's `devices` is. Blocks.
Result<void> check_as_lasting(const std::string& path, const std::vector<std::string>& devices);

}  // namespace gabion::serve
