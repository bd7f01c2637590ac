// Shipper sends a log to one receiver, in its order and each record at least once. It reads from the disks, so that memory is
// bounded however long a receiver is gone; what retention removes meanwhile is never sent, and the receiver sees the gap in the
// numbers. How far it is stands in a file beside the log.
#pragma once

#include <atomic>
#include <mutex>
#include <string>
#include <vector>

#include "common/async.h"
#include "common/stop_flag.h"
#include "gateway/audit/log.h"
#include "gateway/audit/receivers.h"

namespace gabion::gateway::audit {

struct ShipperOptions {
  std::string name;  // of the file with its position: "webhook"
  std::size_t batch_bytes = 256 * KiB;
  Duration idle = std::chrono::milliseconds(500);  // between looking for new records
  Duration first_pause = std::chrono::seconds(1);  // after a failure; doubled with each further one
  Duration longest_pause = std::chrono::minutes(1);
};

// Runs on one executor; `readers` may block. Everything handed in outlives it, and stop() comes before the end.
class Shipper {
 public:
  Shipper(ShipperOptions options, const Log& log, std::vector<Disk*> disks, Receiver& receiver, Executor readers, Clock& clock);
  void start(const Executor& executor);
  task<void> stop();

  // Thread-safe.
  const std::string& name() const { return options_.name; }
  Cursor position() const;  // behind what the receiver has
  bool works() const { return works_; }

 private:
  task<void> run();
  task<Result<void>> send(std::string lines);
  void set_position(const Cursor& cursor);
  // Blocking.
  Cursor load() const;
  void save(const Cursor& cursor) const;
  std::string path() const;

  const ShipperOptions options_;
  const Log& log_;
  const std::vector<Disk*> disks_;
  Receiver& receiver_;
  const Executor readers_;
  Clock& clock_;
  Gate gate_;
  StopFlag stopping_;
  std::atomic<bool> works_{true};
  mutable std::mutex mutex_;
  Cursor position_;  // guarded by mutex_
};

}  // namespace gabion::gateway::audit
