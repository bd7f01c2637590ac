// What an operator sees of a cluster and may change in it: plain values between the admin API (admin_api.h) and whoever knows
// (cluster_control.h). Sizes are bytes, times microseconds since 1970, spans seconds.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/clock.h"
#include "common/ids.h"
#include "metadata/cluster/heartbeat.pb.h"
#include "server/admin/problem.h"
#include "server/admin/stored_view.h"

namespace gabion::serve {

// A metadata drive that is full, or has not got its copy back since it was.
struct FullDriveView {
  std::string name;
  bool suspended = false;  // the node writes without it
  bool copying = false;    // it is not full; its copy is being made
};

struct NodeView {
  NodeId id{};
  std::string address;  // HOST:PORT of its cluster port
  std::string s3_endpoint;
  std::string admin_endpoint;
  std::vector<std::string> domain;
  bool metadata = false, gateway = false, chunkserver = false;
  bool up = false;
  bool draining = false;
  bool out = false;
  std::uint64_t down_seconds = 0;
  unsigned metadata_copies = 0;  // drives that hold its metadata; 0: none, or not reported
  bool audit_failing = false;    // its audit log cannot be written
  std::uint64_t audit_lost = 0;  // records since it started
  bool vault_failing = false;    // Vault would not decrypt its master key at its next start
  bool key_missing = false;      // its master key file no longer has the key
  std::int64_t clock_ahead = 0;  // microseconds; the node goes by the time of the cluster
  std::uint64_t foreign_rows = 0;  // rows of another key that its metadata store returned since it started
  std::vector<FullDriveView> full_metadata_drives;
  bool silent = false;  // it still counts as up, but failed heartbeats or probes while confirmed_view() waited
  bool metadata_failed = false;  // it runs, but its replicas do not
  bool awaited = false;          // it is out, and is taken back when it returns
  bool reserved = false;         // for maintenance: it may stop at any moment
  WallMicros maintenance_until = 0;
  bool lacks_sound_copy = false;  // of its metadata
  std::vector<std::string> unused_metadata_drives = {};  // paths
  bool unreachable = false;           // it runs, but is not `up` because of its broken links
  std::vector<NodeId> cut_from = {};  // peers with which its link is broken, if either end may be at fault
  std::vector<Problem> certificate_problems = {};
  std::optional<metadata::cluster::DriveExposure> exposure = {};  // absent: it is down, or has not reported yet
};

struct DriveView {
  DriveId id;
  std::string name;  // n3/disk1: how people name it
  NodeId node{};
  std::string path;
  bool up = false;
  bool draining = false;
  bool out = false;
  // What its node said of it last. Nothing is known where a new leader has not heard of the node, or the node, which has just
  // started, has not looked at its drives.
  bool known() const { return capacity != 0; }
  std::uint64_t capacity = 0, used = 0, available = 0;
  std::uint64_t shards = 0;
  WallMicros garbage_since = 0;  // the oldest that its segments have; 0: none
  WallMicros erase_by = 0;       // when that will be gone at the latest
  double weight = 0;
  std::uint32_t places = 0;  // in the widest table of the ring
  bool full = false;         // it takes no new shards
  std::string device;        // "sda"; empty: not known
  std::string machine;       // within which the name of the device is unique
  std::uint64_t reclaimable = 0;  // by compaction
  bool incomplete = false;        // it may lack shards that are not queued for repair yet
  bool replaced = false;          // it is out, and another drive has taken its place
  std::uint64_t metadata = 0;     // bytes of its copy of the metadata; `used` counts only shards
  bool fixed_weight = false;      // an operator has set it
  std::string reason = {};        // why it is down, if its node says so
  bool metadata_only = false;
  std::size_t pending_metadata_copies = 0;  // it is draining, and the drives that stay lack this many copies
  bool rebuilding_index = false;            // it is not up for that reason alone, and returns by itself
  unsigned percent_done = 0;                // of that rebuild, or else of the check of an incomplete drive
  bool awaited = false;                     // it is out only because its node is, and that node is awaited
  std::optional<Problem> stuck_drain = {};  // the drives that stay have no room for its copy of the metadata
  bool holds_log = false;                   // it has a working copy of its node's metadata log
};

struct WorkerView {
  NodeId node{};
  bool finished = false;
};

enum class JobKind { rebalance, scrub, reencode, orphans };
enum class JobState { running, paused, done, cancelled };

struct JobView {
  std::uint64_t id = 0;
  JobKind kind = JobKind::rebalance;
  JobState state = JobState::running;
  std::string reason;
  std::uint64_t next = 0;  // the job that carries on with the same change; 0: none
  WallMicros started = 0, finished = 0;
  std::vector<WorkerView> workers;
  double fraction = 0;  // done, of 1
  // All that its workers have reported so far.
  std::uint64_t blocks_done = 0, blocks_total = 0;  // of scrub and orphans: shards
  std::uint64_t bytes_moved = 0;                    // or read, or freed
  std::uint64_t failed_blocks = 0;                  // of orphans: drives that were left out
  std::uint64_t bytes_per_second = 0;
  std::optional<std::uint64_t> seconds_left;
  bool deep = false;                  // of a scrub
  std::optional<ScrubView> findings;  // of the latest scrub, once it is done
  std::vector<std::string> metadata_problems = {};  // see Job
  std::string waiting_for = {};                     // see job_waits.h
};

// A storage class, and what is stored in it, uploads in progress included.
struct ClassView {
  std::string name;
  unsigned data_shards = 0, parity_shards = 0;
  std::uint64_t objects = 0, bytes = 0;
  std::uint64_t available = 0;  // bytes of objects that the drives have room for
  std::string remote = {};      // where a remote class is
  std::uint64_t remote_bytes = 0;
  std::string room_limit = {};  // see room_view.h
  std::string below_rule = {};  // the level whose loss it cannot survive, such as "zone"
  std::uint64_t upload_bytes = 0;  // of `bytes`, those of unfinished uploads
};

struct RingView {
  std::uint64_t epoch = 0;
  std::uint32_t partitions = 0;
  unsigned width = 0;
  double imbalance = 0;            // the worst drive's deviation from its share: 0.02 is 2%
  std::uint32_t crowded_rows = 0;  // rows with more drives of one failure domain than they must have
  std::vector<std::uint64_t> previous_epochs;
};

// Who signs the certificates by which the nodes know each other.
struct AuthorityView {
  WallMicros expires = 0;  // 0: there is none
  bool due = false;        // it is time for another one
  bool changing = false;
  std::vector<NodeId> waits_for;  // nodes that have not taken the present step of the change
};

struct RepairView {
  std::uint64_t waiting_blocks = 0;
  bool paused = false;                 // and every job with it
  std::uint64_t bytes_per_second = 0;  // of each node at most, as an operator said; 0: as its configuration says
};

// What is to change in that.
struct RepairWish {
  std::optional<bool> paused = {};
  std::optional<std::uint64_t> bytes_per_second = {};
};

enum class RaftRole { voter, standby, spare };
struct RaftMemberView {
  NodeId node{};
  RaftRole role = RaftRole::voter;
  std::optional<std::uint64_t> matched;  // how far its log is, as the leader knows
};
struct RaftGroupView {
  std::uint32_t group = 0;
  NodeId leader{};
  std::uint64_t term = 0, last_index = 0, committed = 0, applied = 0;
  std::vector<RaftMemberView> members;  // none: nobody tells
  bool lost = false;                    // it has no leader, as far as all nodes that are up tell
};

// What deduplication or compression does for a tenant, in bytes before erasure coding.
struct DeduplicatedView {
  std::string tenant;
  std::uint64_t stored = 0, saved = 0;
};

struct BackupView {
  std::string name;
  std::string state;
  WallMicros protected_until = 0;  // every change before this time is in the repository; 0: the first pass is not complete
  std::uint64_t lag_seconds = 0;
  WallMicros last_good_drill = 0;  // 0: none
};

// Long work of a service. Its own commands control it.
struct ServiceJobView {
  std::string type;  // backup, restore, drill, import, replication or rotation
  std::string name, state, detail;
  std::string command;     // that shows more
  WallMicros started = 0;  // 0: not known
  std::optional<double> fraction = {};
  std::uint64_t failed = 0;  // versions that it could not carry over
};

// Everything at one moment.
struct ClusterView {
  ClusterId id;
  std::uint64_t version = 0;  // of the cluster's state
  bool clustered = false;     // it has an authority: other nodes may join
  NodeId leader{};
  unsigned data_shards = 0, parity_shards = 0;
  std::uint64_t buckets = 0, objects = 0;
  std::uint64_t deleted_objects = 0;  // or parts, whose shards wait for garbage collection
  std::vector<NodeView> nodes;
  std::vector<DriveView> drives;
  std::vector<JobView> jobs;  // oldest first
  RingView ring;
  RepairView repair;
  StoredView stored;
  AuthorityView authority;
  std::vector<DeduplicatedView> deduplicated, compressed;
  std::vector<RaftGroupView> groups;  // of the metadata, ascending
  std::vector<BackupView> backups;
  std::vector<ServiceJobView> service_jobs;
  bool sends_alarms = false;
  bool upgrade_unfinished = false;  // this program has a newer feature level than the cluster
  std::vector<Problem> reported;  // by the services of admin_part.h
};

// A secret with which one node may join.
struct JoinGrant {
  std::string address;  // of a cluster port to join at
  std::string token;
  WallMicros expires = 0;
};

// What may be changed in the layout. Each is planned, shown and then applied as planned.
enum class ChangeKind {
  drain_node, undrain_node, give_up_node, remove_node,
  drain_drive, undrain_drive, remove_drive, add_drive, replace_drive,
  rebalance, set_class, remove_class, weigh_drive, set_rule
};
struct Change {
  ChangeKind kind = ChangeKind::rebalance;
  std::vector<NodeId> nodes;  // of *_node; one of add_drive
  std::string drive;  // of *_drive but add_drive: a name as DriveView has it, or the id in hex
  std::string path;   // of add_drive and replace_drive: the empty directory
  std::string storage_class;  // of *_class
  std::string profile;        // of set_class: "4+2"; for STANDARD also "auto"
  bool allow_fewer_voters = false;  // of drain_node
  std::uint32_t partitions = 0;     // of rebalance; 0: as many as the drives need
  bool accept_data_loss = false;    // of give_up_node and replace_drive
  std::uint64_t weight_bytes = 0;   // of weigh_drive; 0: the size of the drive
  bool allow_no_redundancy = false;  // of drain_node, drain_drive and set_class
  std::string rule = {};             // of set_rule: a level, or "auto"
};

struct LayoutView {
  std::uint32_t drives = 0;  // that take new data
  std::uint64_t capacity = 0;
  double imbalance = 0;
  std::uint32_t crowded_rows = 0;
  std::uint64_t usable = 0;   // bytes of STANDARD objects that fit
  std::string code = {};      // of STANDARD
  std::string survives = {};  // "1 zone, 1 node or 2 drives"
};

struct Plan {
  std::string id;       // of this change of this version of the cluster's state
  std::string summary;  // "drain node n3: 4 drives"
  bool changes_nothing = false;
  LayoutView before, after;
  std::uint64_t places_total = 0, places_moved = 0, places_minimum = 0;
  std::uint64_t bytes_to_move = 0;
  std::uint64_t seconds = 0;  // an estimate at the configured rate
  std::vector<std::string> warnings;
  bool lowers_protection = false;
};

// A directory as a drive of this node: one that is, or one that could be made of it.
struct LocalDriveView {
  DriveId id;
  std::string path;
  double weight = 0;
  std::string device = {};  // as in DriveView
};

struct Applied {
  std::uint64_t version = 0;
  std::optional<std::uint64_t> job;
};

enum class JobAction { pause, resume, cancel };

}  // namespace gabion::serve
