// Restores is a node's restore service: it starts jobs for operators and for the weekly drill, and runs those that are its own or
// whose node is gone. Thread-safe. See docs/design/restore.md.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "maintenance/backup/restore/jobs.h"
#include "maintenance/backup/restore/planning.h"
#include "maintenance/jobs/runner.h"

namespace gabion::backup::restore {

class Restores {
 public:
  // `day` is how long a day is for the drill's schedule.
  Restores(Services services, WallMicros day);

  gabion::jobs::JobRunner& runner() { return runner_; }

  const Services& services() const { return services_; }
  Jobs& jobs() { return jobs_; }

  // Starts the job or continues an earlier one, unless the plan has a question that is not `confirmed`.
  task<Result<Plan>> restore(Wish wish, bool confirmed);
  task<Result<Job>> drill(std::string backup);
  task<Result<Job>> cancel(std::uint64_t id);
  task<Result<Job>> turn_rules_on(std::uint64_t id);
  // Seals the credentials of running jobs by the current master key.
  task<Result<void>> reseal(Context ctx);

 private:
  // Nothing: another job was added since `known` was read, so this one must be planned again.
  task<Result<std::optional<Job>>> begin(Job job, const std::vector<Job>& known);
  task<Result<gabion::jobs::JobRunner::Names>> list_running(Context ctx);
  task<Result<void>> schedule_drills(const std::vector<Job>& known);

  const Services services_;
  const WallMicros day_;
  Jobs jobs_;
  // On the executor.
  std::map<std::string, std::shared_ptr<Job>> listed_;  // the running jobs as they were read last, by name
  TimePoint check_disks_at_;
  TimePoint schedule_at_;
  gabion::jobs::JobRunner runner_;
};

}  // namespace gabion::backup::restore
