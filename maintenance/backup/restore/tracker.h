// Tracker has the progress of a job while this node runs it, and saves it. It belongs to the job's executor, except for the
// members that say otherwise. The services and the jobs outlive it.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "common/stop_flag.h"
#include "maintenance/backup/restore/jobs.h"

namespace gabion::backup::restore {

// What a piece of work adds to the progress.
struct Yield {
  Yield() = default;
  void add(Yield other);
  Finding& report(Finding::Kind kind, std::string bucket, std::string key);
  Finding& fail(std::string bucket, std::string key, std::string reason);
  void count_passed(const metadata::Version& version);
  void count_restored(const metadata::Version& version);

  Tally tally;
  std::vector<Finding> findings;
};

class Tracker {
 public:
  Tracker(const Services& services, Jobs& jobs, Job job, SharedStopFlag stopping);

  const Job& job() const { return job_; }
  // A change must keep it a point from which the job can continue.
  Progress& progress() { return *job_.mutable_progress(); }
  void count(Yield yield);
  void note(const std::string& text);
  void enter(Phase phase);
  void set_current(std::string bucket) { job_.set_current(std::move(bucket)); }
  void set_problem(std::string problem) { job_.set_problem(std::move(problem)); }
  void finish(State state);

  // cancelled once the job is no longer this node's or the node stops. Thread-safe, as the next two.
  Result<void> check() const;
  void stop() { stopping_->set(); }
  void count_read(std::uint64_t bytes) { read_ += bytes; }

  // Waits while many findings are not saved. Returns check().
  task<Result<void>> pace();
  // Writes the job if it has changed or its lease needs it. One call at a time.
  task<Result<void>> save();

 private:
  task<Result<void>> save_findings(std::size_t count);

  const Services& services_;
  Jobs& jobs_;
  Job job_;
  std::deque<Finding> unsaved_;
  std::string saved_;
  TimePoint saved_at_;
  const SharedStopFlag stopping_;
  std::atomic<std::uint64_t> read_;  // Tally.bytes at the start, and what was read since
};

}  // namespace gabion::backup::restore
