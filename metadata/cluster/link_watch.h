// LinkWatch probes this node's peers, and keeps the failures for its heartbeats. It probes one peer at a time in turn, so the
// cost does not grow with the cluster. It also probes those that have failed, and those that another node has begun to suspect.
// Used on the executor of start() alone. Everything in the options outlives it; stop() before destruction.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "common/async.h"
#include "common/rpc/rpc.h"
#include "common/stop_flag.h"
#include "metadata/cluster/heartbeat.pb.h"
#include "metadata/records.pb.h"

namespace gabion::metadata::cluster {

class LinkWatch {
 public:
  struct Options {
    NodeId self{};
    std::function<task<rpc::ProbeResult>(NodeId)> probe;
    Clock& clock;
  };
  explicit LinkWatch(Options options);

  void start(const Executor& executor);
  task<void> stop();
  void follow(const ClusterState& state);
  void set_suspects(std::vector<NodeId> suspects);
  LinkReport report() const;

 private:
  struct Peer {
    bool is_due = false, is_probing = false;
    std::optional<TimePoint> failing_since;
    bool loses_large_packets = false;
  };
  task<void> run();
  void choose_next_peer();
  task<void> probe(NodeId node);

  const Options options_;
  Gate gate_;
  StopFlag stopping_;
  std::uint64_t turn_ = 0;
  TimePoint awake_since_;  // this process has not stood still since
  TimePoint last_round_;
  std::map<NodeId, Peer> peers_;
  std::vector<NodeId> suspects_;
};

}  // namespace gabion::metadata::cluster
