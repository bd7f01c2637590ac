// Replicator keeps a Stream running for every bucket and destination. Every node has one; the one that holds the post works, and
// another takes over a minute after it has died. Thread-safe, but for start() and stop(). What it is given outlives it.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>

#include "common/background.h"
#include "gateway/upkeep/claims.h"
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
    OpaqueIds ids;
    std::uint32_t node = 0;
    std::function<bool()> level_reached;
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

  task<void> cycle();
  task<Result<void>> work(Context ctx);
  task<Result<void>> read_directory(Context ctx);
  task<Result<void>> note_bucket(Context ctx, metadata::Bucket bucket);
  void reap(bool is_mine);
  task<Result<void>> tend(Context ctx, const std::string& name, const Wanted& wanted);
  task<Result<void>> launch(Context ctx, const std::string& name, const Wanted& wanted);
  task<Result<void>> end_unwanted(Context ctx);
  task<Result<void>> save(Running& running, Progress progress);
  task<Result<std::shared_ptr<s3client::Client>>> connect(Running& running);
  task<void> run(Running& running);

  const Needs needs_;
  gateway::data::Background background_;
  gateway::objects::ChangeWatcher watcher_;
  Totals totals_;
  // On the executor of start().
  gateway::upkeep::Claims claims_;
  gateway::upkeep::Post post_;
  metadata::ChangePosition position_;
  std::map<std::string, Wanted> wanted_;  // by the stream's name, as the next
  std::map<std::string, std::unique_ptr<Running>> running_;
  std::map<std::string, std::unique_ptr<Link>> links_;  // by remote
  bool settled_ = false;                                // no record is left of a stream that is not wanted
  Gate gate_;
};

}  // namespace gabion::replication
