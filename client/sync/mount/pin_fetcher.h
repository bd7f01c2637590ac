// PinFetcher makes the files local that must stay on this computer. It works in passes over all of them, and repeats a pass that
// had failures after a while. Callers hold the volume's lock. The volume must outlive it.
#pragma once

#include "client/sync/engine/status.h"
#include "client/sync/mount/volume.h"

namespace gabion::sync::mount {

class PinFetcher {
 public:
  // With one thread, the caller's does all the work.
  PinFetcher(Volume& volume, std::size_t threads) : volume_(volume), catalog_(volume.catalog()), threads_(threads) {}

  // Disabling interrupts a pass.
  void set_enabled(bool is_enabled) { is_enabled_ = is_enabled; }
  void retry() { ++retries_; }
  // Whether there are files that no pass has tried.
  bool is_behind() const;
  Problems failures() const;
  // Those of the failures that wait for room on the drive.
  QueueSize lacking_room() const;
  // Releases the lock while it works. For one thread.
  void run_if_due(Volume::Lock& lock);

 private:
  struct Findings {
    Problems failures;
    QueueSize lacking_room;
  };

  std::uint64_t requests() const { return catalog_.wishes() + retries_; }
  std::optional<Row> wanted(Inode inode);
  void fetch(Volume::Lock& lock, Inode inode, Findings& findings);
  // Hands the wanted rows that are `chosen` to threads, up to `together` at a time.
  void distribute(Volume::Lock& lock, std::size_t threads, std::size_t together, bool (*chosen)(const Row&),
                  const std::function<void(Volume::Lock&, const std::vector<Row>&)>& work);

  Volume& volume_;
  Catalog& catalog_;
  const std::size_t threads_;
  bool is_enabled_ = false;
  std::uint64_t retries_ = 1;
  std::uint64_t served_ = 0;  // requests() when the last pass began
  TimePoint repeat_at_;
  std::uint64_t arriving_bytes_ = 0;  // of the files that are being fetched one by one
  Findings last_;
};

}  // namespace gabion::sync::mount
