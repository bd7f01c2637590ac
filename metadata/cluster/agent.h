// Agent is every node's tie to the cluster: it reports to the leader twice a second, fetches the cluster's state when there is
// a newer one, and hands both the state and the orders that follow from it to the node. The first state is handed over as
// soon as it can be read. If the leader does not respond, the agent reports through other nodes (heartbeat_relay.h).
// Observers run on the agent's executor, one at a time. Thread-safe. Everything in the options outlives it; stop() before
// destruction.
#pragma once

#include <functional>
#include <map>
#include <optional>

#include "common/async.h"
#include "common/rpc/rpc.h"
#include "common/stop_flag.h"
#include "metadata/cluster/heartbeat.pb.h"
#include "metadata/metadata.h"

namespace gabion::metadata::cluster {

class Controller;
class Hints;

// What this node is to do now.
struct Orders {
  struct Work {
    std::uint64_t job = 0;
    std::uint64_t epoch = 0;
    unsigned index = 0;  // of `count` workers
    unsigned count = 0;
    bool paused = false;
    bool movers_settled = false;   // nobody moves shards by a ring older than the job's
    bool writers_settled = false;  // nobody may commit blocks that were placed by one
    bool by_partition = false;     // see Job
    bool fence_stands = false;     // of a job that looks for orphans or codes anew, see fence.h
    bool protects = false;         // re-encoding: into a safer or smaller form, not a narrower one. It pauses during a rebalance
    bool deep = false;             // scrub
    // Scrub: the drives that this worker must verify or report as unread. The first worker also has those of absent nodes.
    std::vector<DriveId> drives = {};
    friend bool operator==(const Work&, const Work&) = default;
  };
  std::optional<Work> rebalance;
  std::optional<Work> scrub;
  std::optional<Work> orphans;
  std::optional<Work> reencode;
  std::uint64_t copy_check = 0;  // see wanted_copy_check()
  unsigned repair_index = 0;  // the share of repairs: of the chunk servers that are up
  unsigned repair_count = 0;  // 0: none
  bool paused = false;        // repairs, and every job
  std::vector<NodeId> up;     // nodes that are, as the leader hears
  std::map<NodeId, unsigned> leading;  // how many groups each of those leads that is fit to lead
  std::vector<NodeId> unsound;         // those of them whose metadata is damaged, or still to be checked for a drain
  std::uint64_t reply_version = 0;     // of the state by which the leader judged that
  std::vector<NodeId> root_replicas;   // nodes that are up and have a replica of group 0
  std::vector<NodeId> suspects;        // to be probed
  bool has_link_fault = false;         // so other nodes should lead its groups
};
Orders orders_for(NodeId node, const ClusterState& state, const HeartbeatReply& reply);

struct AgentOptions {
  NodeId self{};
  Metadata* metadata = nullptr;                  // the way to the leader
  std::function<NodeId()> leader;                // as far as it is known; NodeId 0: not at all
  rpc::Peers* peers = nullptr;                   // nullptr: there is no other node
  Controller* controller = nullptr;              // of this node, when it is a member of the metadata
  Hints* hints = nullptr;                        // receives the changes that the leader reports; may be null
  Clock* clock = nullptr;
  Duration interval = std::chrono::milliseconds(500);
  // What the node tells: everything in the heartbeat but the beat and the version.
  std::function<task<Heartbeat>()> report;
  // A newer state. The version goes up from call to call.
  std::function<task<void>(Metadata::VersionedClusterState)> state_changed;
  std::function<void(const Orders&)> orders;     // after every answer of the leader
  // So many microseconds is this node's own clock ahead of the one that the cluster goes by. `clock` tells the cluster's time
  // from then on.
  std::function<void(std::int64_t)> clock_ahead;
  // After every heartbeat: whether this node's own requests fail at the leader, or at most of its peers.
  std::function<void(bool)> cut_off;
};

class Agent {
 public:
  explicit Agent(AgentOptions options) : options_(std::move(options)) {}

  void start(const Executor& executor);
  task<void> stop();
  // Somebody acts by a newer state, or has something to report: not to wait for the next beat.
  void wake() { stopping_.wake(); }
  // `clock` tells the time that the cluster goes by, as far as anybody can say.
  bool knows_time() const { return knows_time_.load(); }

 private:
  task<void> run();
  task<void> beat();
  task<std::optional<HeartbeatReply>> tell(Heartbeat heartbeat);
  task<std::optional<HeartbeatReply>> tell_through_relays(Heartbeat heartbeat);
  task<std::optional<HeartbeatReply>> send(NodeId node, rpc::Method method, std::string heartbeat);
  task<bool> fetch(Duration timeout);  // whether the leader responded
  void set_reaches_leader(bool reaches) const;
  void heed_time(const HeartbeatReply& reply);

  const AgentOptions options_;
  Gate gate_;
  StopFlag stopping_;
  std::atomic<bool> knows_time_{false};
  // run() alone uses the following.
  Metadata::VersionedClusterState state_;
  std::uint64_t first_version_ = 0;
  std::uint64_t beat_ = 0;
  std::uint64_t leadership_ = 0;
  std::vector<std::uint32_t> relays_;  // of the last reply, like the next
  bool is_isolated_ = false;
  std::int64_t ahead_ = 0;                // of this node's clock, as it was told
  std::optional<std::int64_t> new_ahead_;  // as it was told once
};

}  // namespace gabion::metadata::cluster
