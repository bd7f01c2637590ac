// Changes of the cluster's layout: pure functions from one ClusterState to the next, with a plan that says what it costs.
// Nothing is done here: the caller commits the state against the version that it was computed from (SetClusterState).
//
// Where data goes follows from the flags of nodes and drives: one that is draining stays in the ring with weight 0, so that
// what it has is found and moved; one that is out is not in it. Each ring that moves places starts a rebalance job; until
// that is done the ring before it is kept, and a drive that has places in any kept ring still may have shards.
//
// Refusals: denied, with what would have to be true; not_found; already_exists; invalid; conflict when too many changes are
// under way.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/clock.h"
#include "common/ids.h"
#include "common/result.h"
#include "erasure/codec.h"
#include "metadata/records.pb.h"
#include "ring/ring.h"

namespace gabion::metadata::cluster {

inline constexpr unsigned kPartitionBits = 10;    // of a new ring; it grows with the number of drives
inline constexpr unsigned kGrownPartitionBitsMax = 14;
inline constexpr int kPreviousRingsMax = 16;      // changes whose data is still being moved
inline constexpr int kFinishedJobsMax = 20;       // remembered

// What the caller knows beyond the state.
struct Facts {
  WallMicros now_us = 0;
  std::uint64_t stored_bytes = 0;  // on all drives, for the estimate
  std::vector<NodeId> workers;     // chunk servers that are up; none: all that are not out
  std::uint32_t partitions = 0;    // that the operator wants the ring to have; 0: as many as the drives need
  std::set<DriveId> unconfirmed;   // drives that are not known to work now: STANDARD does not widen for them
  std::map<DriveId, std::uint64_t> sizes;     // of the file systems of the drives that work
  std::map<DriveId, std::string> devices;     // under the drives that work, as in DeviceLocation
  std::optional<std::vector<erasure::Profile>> stored_codes;  // of all stored blocks; nullopt: not known
};

// One node, or several that change together, so that data moves once.
struct NodeList : std::vector<NodeId> {
  using vector::vector;
  NodeList(NodeId node) : vector{node} {}
  NodeList(std::vector<NodeId> nodes) : vector(std::move(nodes)) {}
};
std::string names_of(const NodeList& nodes);  // "n3, n4"

struct Plan {
  std::string summary;         // also the reason of the job
  bool ring_changes = false;
  ring::Quality before, after;  // of the table of STANDARD, as the next two
  ring::Movement movement;     // places that move, and a bound for the fewest
  std::uint64_t places = 0;    // of the new ring in all
  std::uint64_t bytes_to_move = 0;
  erasure::Profile profile_before, profile_after;
  std::size_t drives_before = 0, drives_after = 0;  // that take new data
  std::uint64_t job = 0;       // that carries it out; 0: nothing moves
};

struct Change {
  ClusterState state;
  Plan plan;
};

// The first node with its drives, which makes the cluster: `state` has its id and keys, and its profile unless
// automatic_class is set. It may have a ring already, of drives that were served alone: nothing moves.
Result<Change> found(ClusterState state, NodeInfo node, std::vector<DriveInfo> drives, const Facts& facts);

// `node` gets the next number unless it has one, `drives` become its drives.
Result<Change> add_node(ClusterState state, NodeInfo node, std::vector<DriveInfo> drives, const Facts& facts);
Result<Change> add_drives(ClusterState state, NodeId node, std::vector<DriveInfo> drives, const Facts& facts);
Result<Change> drain_node(ClusterState state, const NodeList& nodes, const Facts& facts);
Result<Change> undrain_node(ClusterState state, const NodeList& nodes, const Facts& facts);  // also of those that are out
Result<Change> mark_node_out(ClusterState state, const NodeList& nodes, const Facts& facts);
Result<Change> remove_node(ClusterState state, const NodeList& nodes, const Facts& facts);
// The node as it describes itself after a restart: addresses, failure domain, roles. denied: a role cannot change like that.
Result<Change> describe_anew(ClusterState state, NodeInfo now, const Facts& facts);

Result<Change> drain_drive(ClusterState state, const DriveId& drive, const Facts& facts);
Result<Change> undrain_drive(ClusterState state, const DriveId& drive, const Facts& facts);
Result<Change> mark_drive_out(ClusterState state, const DriveId& drive, const Facts& facts);
Result<Change> remove_drive(ClusterState state, const DriveId& drive, const Facts& facts);
// `fresh` takes over from one that is lost or to go.
Result<Change> replace_drive(ClusterState state, const DriveId& drive, DriveInfo fresh, const Facts& facts);
// `fresh` is added and `drive` is drained in one step, so the storage class stays as it is.
Result<Change> exchange_drive(ClusterState state, const DriveId& drive, DriveInfo fresh, const Facts& facts);
// Records where the node's drives are mounted now. A drive that is missing, and whose path another drive has taken, gets the path
// "missing-" and the start of its ID, so that its name no longer points to a healthy drive. False: nothing changed.
bool update_drive_paths(ClusterState& state, NodeId node, const std::map<DriveId, std::string>& paths);
// Records the physical devices of these drives, for the next change of the ring. Nothing moves. False: nothing changed.
bool update_drive_devices(ClusterState& state, const std::map<DriveId, std::string>& devices);
// Recomputes the weights and the ring, drops the tables that no data needs, and checks every block.
// invalid, denied: Facts::partitions cannot be used.
Result<Change> rebalance(ClusterState state, const Facts& facts);

// --- Views of a state ---
const NodeInfo* find_node(const ClusterState& state, NodeId node);
const NodeInfo* namesake_of(const ClusterState& state, NodeId node);  // the newest other node with its address
const DriveInfo* find_drive(const ClusterState& state, const DriveId& drive);
std::string drive_name(const DriveInfo& drive);  // "n3/disk1"
std::string drive_name(NodeId node, std::string_view path);
// For Facts::unconfirmed.
std::set<DriveId> drives_except(const ClusterState& state, const std::vector<DriveId>& working);
// It takes new data.
bool in_use(const ClusterState& state, const DriveInfo& drive);
// Two or more of the drives that stay in the node are for metadata only, so its data drives need no copy.
bool has_dedicated_drives(const ClusterState& state, NodeId node);
// How many of the node's drives are to hold its metadata.
std::size_t metadata_copies_for(const ClusterState& state, NodeId node);
// The free bytes, beyond the reserve for shards, that a drive needs to take a copy, given the size of the node's largest one.
std::uint64_t room_for_metadata_copy(std::uint64_t largest);
// No ring that is kept has a place for it: nothing that is acknowledged depends on it.
Result<bool> drained(const ClusterState& state, const DriveId& drive);

}  // namespace gabion::metadata::cluster
