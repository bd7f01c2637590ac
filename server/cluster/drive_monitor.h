// DriveMonitor finds the slow and unreadable drives of a node, and those that are well again. After a slow or failed call it
// probes all drives with the same small read, write and sync. Without such a cause it leaves them idle.
// For the node's background executor; it never waits for a drive. What it is given outlives it.
#pragma once

#include <map>
#include <memory>

#include "server/cluster/local_drives.h"
#include "server/cluster/slow_drives.h"

namespace gabion::serve {

class DriveMonitor {
 public:
  DriveMonitor(LocalDrives& drives, Clock& clock) : drives_(drives), clock_(clock) {}

  // Twice a second. `remote`: the latencies of drives of other nodes, if needs_remote_peers().
  void run_round(const std::vector<Duration>& remote);
  // A drive is under suspicion, and this node has no other to compare it with.
  bool needs_remote_peers() const { return needs_remote_peers_; }

 private:
  struct Probe;
  struct Watch {
    std::shared_ptr<Probe> probe;                   // under way
    Duration last{0};                               // of the last probe that ended
    Duration latency{0};                            // likewise, or of the one under way
    std::uint64_t bytes_before = 0, bytes_now = 0;  // transferred, at the last two rounds
    Duration last_excess{0}, excess{0};             // as `last` and `latency`, less the time for the drive's other work
    unsigned slow_rounds = 0;                       // in a row
    bool is_writable = false;
    SlownessJudge judge;
    Probation writability;
  };

  void start_probe(LocalDrive& drive, Watch& watch);
  void read_probe(LocalDrive& drive, Watch& watch);
  static void judge(LocalDrive& drive, Watch& watch, std::vector<Duration> peers);

  LocalDrives& drives_;
  Clock& clock_;
  std::map<const LocalDrive*, Watch> watches_;
  bool needs_remote_peers_ = false;
};

}  // namespace gabion::serve
