// MarkWitnesses asks the other nodes, while this one starts, how far they have seen it get (run_marks.h). If one has seen more
// than the metadata drives have, this node was put back, and its replicas must not vote freely (metadata/raft/election_guard.h).
// What it is given outlives it; stop() before destruction.
#pragma once

#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "common/async.h"
#include "common/stop_flag.h"
#include "maintenance/health/health_records.h"
#include "server/cluster/cluster_port.h"

namespace gabion::serve {

class MarkWitnesses {
 public:
  // `own`: RunMarks::of_metadata(). `accepted`: the value of --accept-older-metadata.
  MarkWitnesses(ClusterPort& port, Clock& clock, gateway::data::RunMark own, std::string accepted)
      : port_(port), clock_(clock), own_(std::move(own)), accepted_(std::move(accepted)) {}

  void start(const Executor& executor, const std::vector<NodeId>& others);
  // Before this node makes new marks. The nodes that have not answered by then count as having confirmed it.
  task<void> stop();

  // An absent drive may have entries that no witness has seen, so this node counts as put back.
  void doubt(const std::string& remedy);

  // Thread-safe, as the next.
  bool is_confirmed_by(NodeId node) const;
  // For the operator, if this node was put back and that is not accepted; otherwise empty. Likewise the next.
  std::string advice() const;
  std::string override_code() const;

 private:
  task<void> ask(NodeId node);
  void hear(NodeId node, std::uint64_t written);

  ClusterPort& port_;
  Clock& clock_;
  const gateway::data::RunMark own_;
  const std::string accepted_;
  Gate gate_;
  StopFlag stopping_;
  mutable std::mutex mutex_;  // guards the rest
  std::set<NodeId> unanswered_;
  std::string advice_, code_, doubt_;
  bool is_accepted_ = false;
};

}  // namespace gabion::serve
