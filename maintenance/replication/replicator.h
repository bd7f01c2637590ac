// Replicator keeps a Stream running for every bucket and destination. Every node has one; the one that holds the lease works, and
// another takes over a minute after it has died. Thread-safe, but for start() and stop(). What it is given outlives it.
#pragma once

#include <map>
#include <memory>

#include "gateway/usage/meter.h"
#include "maintenance/jobs/runner.h"
#include "maintenance/remotes/remotes.h"
#include "maintenance/replication/bucket_source.h"
#include "maintenance/replication/stream.h"

namespace gabion::replication {

class Replicator {
 public:
  struct Needs {
    Cluster cluster;
    remotes::Remotes& remotes;
    MetricsRegistry& registry;
    gateway::usage::Meter& meter;
    OpaqueIds ids;
    std::uint32_t node = 0;
  };
  explicit Replicator(Needs needs);
  ~Replicator();

  void start(const Executor& executor);  // of one thread
  task<void> stop();

 private:
  struct Wanted {
    metadata::Bucket bucket;
    Route route;
  };
  struct Running;
  // What the streams to one remote share.
  struct Link;
  class Worker;

  task<Result<jobs::JobRunner::Names>> list_work(Context ctx);
  task<void> run_streams(SharedStopFlag stopping);
  task<Result<void>> reconcile(Context ctx, Gate& gate, const StopFlag& stopping);
  task<Result<void>> read_directory(Context ctx);
  void reap();
  task<Result<void>> launch(Context ctx, Gate& gate, const std::string& name, const Wanted& wanted);
  task<Result<void>> end_unwanted(Context ctx);
  task<Result<void>> save(Running& running, Progress progress);
  task<Result<void>> refresh(Link& link, std::string name);
  task<Result<std::shared_ptr<s3client::Client>>> connect(Running& running);
  task<Result<Audit>> audit(Running& running, Audit state);
  task<void> run(Running& running);

  const Needs needs_;
  gateway::objects::ChangeWatcher watcher_;
  Totals totals_;
  // On the executor of start().
  gateway::upkeep::Claims claims_;
  metadata::ChangePosition position_;
  std::map<std::string, Wanted> wanted_;  // by the stream's name, as the next
  std::map<std::string, std::unique_ptr<Running>> running_;
  std::map<std::string, std::unique_ptr<Link>> links_;  // by remote
  bool settled_ = false;                                // no record is left of a stream that is not wanted
  bool has_records_ = false;                            // a cluster that has never replicated gets no lease record either
  jobs::JobRunner runner_;
};

}  // namespace gabion::replication
