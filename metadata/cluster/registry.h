// Registry is what the leader has heard of the nodes since it leads: who is up, what each reported last. It forgets all when
// the leadership changes: a new leader waits for everybody before it takes anybody for down. A node that sends heartbeats also
// counts as down while it is blamed for broken links (link_faults.h), but its reads and writes are still waited for. Thread-safe.
#pragma once

#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <vector>

#include "common/clock.h"
#include "common/ids.h"
#include "common/rng.h"
#include "metadata/cluster/heartbeat.pb.h"
#include "metadata/cluster/hints.h"
#include "metadata/cluster/link_faults.h"
#include "metadata/records.pb.h"

namespace gabion::metadata::cluster {

struct NodeStatus {
  NodeId node{};
  bool up = false;
  Duration down_for{0};
  Heartbeat last;  // empty when nothing was heard yet
  Duration silent_for{0};   // since `last`
  std::set<DriveId> drives;  // that the state lists for the node, except those that are out
  LinkFault link_fault = {};
  bool is_fault_pending = false;  // `link_fault` is about to be set, as after a change of the leader
  bool is_doubted = false;        // it will be blamed if the probes that fail now keep failing
};

// Every copy of the node's metadata is damaged or lost, though it may still vote and serve some rows.
bool lacks_sound_copy(const Heartbeat& heartbeat);
// As a leader, the node would fail reads, or reject new objects because a metadata drive is full.
bool is_unfit_to_lead(const Heartbeat& heartbeat);

class Registry {
 public:
  Registry(Clock& clock, Rng& rng, Duration down_after) : clock_(clock), rng_(rng), down_after_(down_after) {}

  // A new leadership begins, or ends.
  void clear();
  // The cluster as the leader read it last.
  void set_state(const ClusterState& state, std::uint64_t version);
  // From a read that began at `asked`, after set_state() of that version or a newer one.
  void set_revisions(const Revisions& revisions, TimePoint asked);
  std::uint64_t version() const;  // of the state; 0: none was set in this leadership
  // Every group of the metadata knows of this ring: what is placed by an older one is noted by whoever takes it. Nobody hears
  // that the older ones are settled before.
  void set_known_ring(std::uint64_t epoch);
  std::uint64_t known_ring() const;
  HeartbeatReply receive(NodeId node, Heartbeat heartbeat);
  // No node may commit blocks that were placed by an older ring.
  std::uint64_t writers_ring() const;

  std::vector<NodeStatus> nodes() const;  // those of the state that are not out
  std::vector<NodeStatus> nodes_with_blamed() const;  // and those that are out and blamed for broken links
  std::vector<NodeId> returned() const;   // those that are out, and up again
  // It has been up for as long as it takes to count as down, and its metadata and at least one of its drives work.
  bool is_fit(NodeId node) const;
  std::vector<DriveId> returned_drives() const;  // that work, although the state has them as out or not at all
  std::set<DriveId> read_only_drives() const;  // of the nodes that are up
  // Since when the drive does not work, as its node says or does not say any more; nullopt: it works, or the node is down.
  std::map<DriveId, Duration> failed_drives() const;
  std::uint64_t stored_bytes() const;

  // A number that comes back with what nodes tell after now.
  std::uint64_t next_beat();
  // What all nodes that read blocks have pinned, when all have told since that beat; else nullopt. One that was given up counts
  // while it speaks, and any other until it has been silent for half a minute. Ascending.
  std::optional<std::vector<std::uint64_t>> pinned_since(std::uint64_t beat) const;

 private:
  struct Heard {
    TimePoint at;
    Heartbeat last;
    std::int64_t clock = 0;  // the time that the node goes by, minus ours that never jumps, microseconds
    TimePoint up_since;
  };
  struct Known {
    bool reads = false;  // blocks: for clients, or to repair and move them
    bool out = false;
    TimePoint since;  // it is one that is waited for: a node that has just joined has not been silent all the time before
    std::vector<DriveId> drives = {};  // that are not out
    std::uint64_t awaited_check = 0;   // its metadata counts as sound only after this check; 0: none
  };
  struct Fault {
    LinkFault fault;
    TimePoint since;
  };
  bool up(NodeId node) const;            // it sends heartbeats. With the lock held, as the following
  const Fault* confirmed_fault(NodeId node) const;
  bool is_blamed(NodeId node) const;
  Duration running_time(NodeId node) const;
  std::vector<FailedProbe> failed_probes() const;
  void note_link_faults(NodeId node, HeartbeatReply& reply);
  void add_relays(HeartbeatReply& reply) const;
  NodeStatus status_of(NodeId node) const;
  Duration silence(NodeId node) const;
  // The oldest ring of all that count; 0 while somebody has not been heard and may not be down, or a group does not know.
  template <class Oldest>
  std::uint64_t settled_ring(Oldest oldest) const;
  std::uint64_t settled_writers() const;
  std::optional<std::int64_t> clock_ahead(NodeId node) const;  // as in the reply
  void note_drives(NodeId node);

  Clock& clock_;
  Rng& rng_;
  const Duration down_after_;
  mutable std::mutex mutex_;
  TimePoint since_ = TimePoint::min();
  std::uint64_t version_ = 0;
  std::uint64_t known_ring_ = 0;  // whoever leads: no group forgets
  std::uint64_t leadership_ = 0;
  std::uint64_t beat_ = 0;
  std::map<NodeId, Known> known_;
  std::map<DriveId, NodeId> drives_;            // of the state, but those that are out
  std::map<NodeId, Heard> heard_;
  std::map<DriveId, TimePoint> drive_failed_;
  std::map<NodeId, Fault> faults_;
  std::set<NodeId> doubted_;
  std::size_t groups_ = 0;  // of the state
  HintBoard hints_;
};

}  // namespace gabion::metadata::cluster
