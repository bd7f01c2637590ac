// Restores is a node's restore service: it starts jobs for operators and for the weekly drill, and runs those that are its own or
// whose node is gone. Thread-safe, except for start() and stop(). See docs/design/restore.md.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "common/background.h"
#include "maintenance/backup/restore/jobs.h"
#include "maintenance/backup/restore/planning.h"

namespace gabion::backup::restore {

class Tracker;

class Restores {
 public:
  // `day` is how long a day is for the drill's schedule.
  Restores(Services services, WallMicros day);
  ~Restores();

  // `executor` runs one handler at a time, and stop() is called on it.
  void start(const Executor& executor);
  task<void> stop();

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
  struct Sighting {
    std::uint64_t beats = 0;
    TimePoint since;
  };

  task<Result<Job>> begin(Job job, const std::vector<Job>& known);
  void wake();
  task<void> cycle();
  task<Result<void>> look();
  bool is_free(const Job& job);
  task<Result<void>> take(Job seen);
  task<void> run(std::shared_ptr<Tracker> tracker);
  task<Result<void>> schedule_drills(const std::vector<Job>& known);

  const Services services_;
  const WallMicros day_;
  Jobs jobs_;
  gateway::data::Background background_;
  // On the executor.
  std::map<std::uint64_t, std::shared_ptr<Tracker>> running_;
  std::map<std::uint64_t, Sighting> sightings_;  // of jobs that other nodes run
  TimePoint schedule_at_;
  std::string logged_;
  Gate gate_;
};

}  // namespace gabion::backup::restore
