// Supervisor runs on every node, and has each backup worked on by one of them. A node that reaches the repository is preferred,
// and one that keeps failing to open it lets another one try. Thread-safe.
#pragma once

#include <atomic>
#include <map>
#include <memory>

#include "maintenance/backup/work.h"
#include "maintenance/jobs/runner.h"

namespace gabion::backup {

class Supervisor {
 public:
  explicit Supervisor(Work work);

  void add_to(MetricsRegistry& registry);
  jobs::JobRunner& runner() { return runner_; }

 private:
  task<Result<jobs::JobRunner::Names>> list(Context ctx);
  void measure(const std::vector<Backup>& all);

  const Work work_;
  std::map<std::string, std::shared_ptr<Definition>> definitions_;  // by id; shared with the job, which sees each change
  jobs::JobRunner runner_;
  Gauge count_, failing_, unreadable_, drill_age_;
  std::atomic<WallMicros> oldest_protected_{0};
};

}  // namespace gabion::backup
