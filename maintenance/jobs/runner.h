// JobRunner runs the long work of a service (backups, restores, imports, replication) so that each job has one node at a time.
// Every node lists the jobs. The node that gets a job's lease runs it and renews the lease. It stops the job when the lease is
// lost, when the lease could not be renewed for as long as other nodes wait for it, and when the job is no longer listed.
// Two nodes can still run a job for a moment, so its steps must be safe to repeat. Call stop() before destruction.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "common/periodic.h"
#include "common/stop_flag.h"
#include "gateway/upkeep/claims.h"

namespace gabion::jobs {

// One job on one node. It lives for as long as the job is listed. All calls are on the runner's executor.
class LeasedJob {
 public:
  virtual ~LeasedJob() = default;
  // Whether this node now has the lease. It may wait, but not once `stopping` is set.
  virtual task<Result<bool>> acquire(Context ctx, SharedStopFlag stopping) = 0;
  // Called every second while run() is in progress. False: another node has the job.
  virtual task<Result<bool>> renew(Context ctx) = 0;
  // Returns soon after `stopping` is set.
  virtual task<void> run(SharedStopFlag stopping) = 0;
  // Lets another node continue at once.
  virtual task<void> release() = 0;
};

// A job whose lease is a record of its own in group 0, with the key `prefix` + `name`.
class PostJob : public LeasedJob {
 public:
  PostJob(metadata::Metadata& metadata, Clock& clock, std::uint32_t node, std::string prefix, std::string name)
      : lease_(metadata, clock, node, std::move(prefix), std::move(name)) {}

  task<Result<bool>> acquire(Context ctx, SharedStopFlag) override { return renew(ctx); }
  task<Result<bool>> renew(Context ctx) override { return lease_.hold(lagging(ctx)); }
  task<void> release() override { return lease_.post.leave(); }

 protected:
  task<Result<bool>> is_free(Context ctx);
  task<Result<void>> erase_lease(Context ctx) { return lease_.post.erase(ctx); }

 private:
  gateway::upkeep::Lease lease_;
};

class JobRunner final : public Periodic {
 public:
  using Names = std::vector<std::string>;
  struct Service {
    std::string name;                                  // for the log
    std::function<task<Result<Names>>(Context)> list;  // the jobs that have work
    std::function<std::unique_ptr<LeasedJob>(const std::string& name)> make;
    Duration list_interval = std::chrono::seconds(1);
  };

  JobRunner(Clock& clock, Service service);

  // The executor of start() runs one handler at a time, and stop() is called on it.
  task<void> stop() override;

 private:
  struct Listed {
    std::unique_ptr<LeasedJob> job;
    SharedStopFlag ended = std::make_shared<StopFlag>();  // the job is no longer listed, or the runner stops
    SharedStopFlag run;                                   // of the latest run
    Result<void> leased;                                  // the error of the last attempt, if any
    void end() const;
  };

  Context call_context() const;
  task<Result<void>> step(Context) override;  // lists the jobs
  task<void> run_when_leased(std::string name);
  task<void> renew_until_stopped(LeasedJob& job, SharedStopFlag stopping);

  Clock& clock_;
  const Service service_;
  std::map<std::string, Listed> listed_;
  Gate gate_;
};

}  // namespace gabion::jobs
