// The documents of the admin API about health, nodes, drives and jobs: see described.h. Sizes are bytes. A figure is null while
// no node has reported it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "server/admin/cluster_view.h"
#include "server/admin/described.h"
#include "server/admin/health/cluster_health.h"

namespace gabion::serve {

BOOST_DESCRIBE_ENUM(Health, ok, warn, error)
BOOST_DESCRIBE_ENUM(JobKind, rebalance, scrub, reencode, orphans)
BOOST_DESCRIBE_ENUM(JobState, running, paused, done, cancelled)
BOOST_DESCRIBE_ENUM(ChangeKind, drain_node, undrain_node, give_up_node, remove_node, drain_drive, undrain_drive, remove_drive,
                    add_drive, replace_drive, rebalance, set_class, remove_class, weigh_drive, set_rule)

}  // namespace gabion::serve

namespace gabion::serve::doc {

// --- Jobs ---

struct Findings {
  std::string summary;
  std::uint64_t bad_shards = 0, unread_shards = 0;
  std::vector<std::string> unread_drives;
  std::uint64_t verified_objects = 0, decrypted_objects = 0, destroyed_objects = 0, suspect_objects = 0, lost_objects = 0,
                failed_listings = 0;
  std::vector<std::string> metadata_problems;
};
BOOST_DESCRIBE_STRUCT(Findings, (),
                      (summary, bad_shards, unread_shards, unread_drives, verified_objects, decrypted_objects, destroyed_objects,
                       suspect_objects, lost_objects, failed_listings, metadata_problems))

struct Worker {
  std::string node;
  bool finished = false;
};
BOOST_DESCRIBE_STRUCT(Worker, (), (node, finished))

struct Job {
  std::string name;
  JobKind type{};
  JobState state{};
  std::string reason;
  std::optional<std::string> next;  // the job that continues the same change
  Time started;
  std::optional<Time> finished;
  std::uint64_t blocks_done = 0, blocks_total = 0, bytes_moved = 0, failed_blocks = 0;
  std::optional<bool> deep;
  std::optional<Findings> findings;
  std::uint64_t bytes_per_second = 0;
  double fraction = 0;
  std::optional<std::uint64_t> seconds_left;
  std::vector<Worker> workers;
  std::optional<std::string> waiting_for;  // what keeps a running job from its end
};
BOOST_DESCRIBE_STRUCT(Job, (),
                      (name, type, state, reason, next, started, finished, blocks_done, blocks_total, bytes_moved, failed_blocks,
                       deep, findings, bytes_per_second, fraction, seconds_left, workers, waiting_for))

struct ServiceJob {
  std::string type, name, state, detail, command;
  std::optional<Time> started;
  std::optional<double> fraction;
  std::uint64_t failed = 0;
};
BOOST_DESCRIBE_STRUCT(ServiceJob, (), (type, name, state, detail, command, started, fraction, failed))

struct JobList {
  std::vector<Job> items;
  std::vector<ServiceJob> services;
  std::optional<std::string> incomplete;  // why `services` may lack some
};
BOOST_DESCRIBE_STRUCT(JobList, (), (items, services, incomplete))

struct ScrubStatus {
  std::optional<Job> job;
};
BOOST_DESCRIBE_STRUCT(ScrubStatus, (), (job))

struct OrphansStatus {
  std::optional<Job> job;
};
BOOST_DESCRIBE_STRUCT(OrphansStatus, (), (job))

struct RepairStatus {
  std::uint64_t waiting_blocks = 0;
  bool paused = false;
  std::uint64_t bytes_per_second = 0;
  std::vector<Job> jobs;
};
BOOST_DESCRIBE_STRUCT(RepairStatus, (), (waiting_blocks, paused, bytes_per_second, jobs))

struct RepairChange {
  std::optional<bool> paused;
  std::optional<std::uint64_t> bytes_per_second;
};
BOOST_DESCRIBE_STRUCT(RepairChange, (), (paused, bytes_per_second))

BOOST_DEFINE_ENUM_CLASS(Damage, unavailable, mismatch, suspect, corrupt)

struct LostObject {
  std::string tenant, bucket, key, version;
  std::uint64_t bytes = 0;
  Damage state{};
  std::string reason;
  Time found;
};
BOOST_DESCRIBE_STRUCT(LostObject, (), (tenant, bucket, key, version, bytes, state, reason, found))

struct LostObjectList {
  std::vector<LostObject> items;
  bool complete = false;
  std::optional<std::string> next;
};
BOOST_DESCRIBE_STRUCT(LostObjectList, (), (items, complete, next))

BOOST_DEFINE_ENUM_CLASS(LifecycleState, waiting, running, done)

struct LifecycleScan {
  std::string bucket;
  LifecycleState state{};
  std::string node;  // empty while new rules wait for their first scan; `started` is then the beginning of 1970
  Time started;
  std::optional<Time> finished;
  std::uint64_t seen = 0, expired = 0, removed_versions = 0, aborted_uploads = 0, locked = 0, moved = 0, not_moved = 0;
};
BOOST_DESCRIBE_STRUCT(LifecycleScan, (),
                      (bucket, state, node, started, finished, seen, expired, removed_versions, aborted_uploads, locked, moved,
                       not_moved))

struct LifecycleStatus {
  std::vector<LifecycleScan> items;
};
BOOST_DESCRIBE_STRUCT(LifecycleStatus, (), (items))

// --- Health ---

struct Space {
  Nullable<std::uint64_t> raw_bytes, used_bytes, available_bytes, usable_bytes, usable_available_bytes, reclaimable_bytes;
};
BOOST_DESCRIBE_STRUCT(Space, (),
                      (raw_bytes, used_bytes, available_bytes, usable_bytes, usable_available_bytes, reclaimable_bytes))

struct StoredCoding {
  std::string class_, code;
  std::uint64_t bytes = 0;
  bool underprotected = false, readable = false;
  int survives_nodes = 0, survives_drives = 0;
};
BOOST_DESCRIBE_STRUCT(StoredCoding, (), (class_, code, bytes, underprotected, readable, survives_nodes, survives_drives))

struct Rule {
  std::string level;  // whose loss the cluster must survive: "drive", "node", "zone", "level-1", ...
  bool automatic = false;
  bool met = false;  // now, by the data and the metadata
  std::string summary;
};
BOOST_DESCRIBE_STRUCT(Rule, (), (level, automatic, met, summary))

struct Redundancy {
  std::string summary;
  bool known = false;
  bool readable = false;  // false: some objects may be unreadable now
  int survives_nodes = 0, survives_drives = 0;
  std::uint64_t lost_objects = 0, underprotected_bytes = 0;
  std::vector<StoredCoding> stored;
  std::optional<Rule> rule;
  std::optional<std::string> data, metadata;  // what each survives now
  std::optional<int> survives_devices;        // only if drives share a physical device
};
BOOST_DESCRIBE_STRUCT(Redundancy, (),
                      (summary, known, readable, survives_nodes, survives_drives, lost_objects, underprotected_bytes, stored,
                       rule, data, metadata, survives_devices))

struct Authority {
  Time expires;
  bool changing = false;
  std::vector<std::string> waits_for;
};
BOOST_DESCRIBE_STRUCT(Authority, (), (expires, changing, waits_for))

struct Problem {
  Health severity{};
  std::string code, message, action;
  std::optional<std::string> subject;  // the domain, node, drive or backup
  std::optional<bool> ends_by_itself;
};
BOOST_DESCRIBE_STRUCT(Problem, (), (severity, code, message, action, subject, ends_by_itself))

// A notice and no problem, because scripts wait for good health between the nodes of a rolling upgrade.
inline constexpr const char* kUpgradeUnfinished = "UPGRADE_UNFINISHED";

struct Notice {
  std::string code, message;
  std::vector<std::string> drives;
};
BOOST_DESCRIBE_STRUCT(Notice, (), (code, message, drives))

struct BackupSummary {
  std::string name, state;
  std::optional<Time> protected_until;  // absent until the first pass is complete
  std::uint64_t lag_seconds = 0;
  std::optional<Time> last_good_drill;
};
BOOST_DESCRIBE_STRUCT(BackupSummary, (), (name, state, protected_until, lag_seconds, last_good_drill))

struct ClusterStatus {
  std::string cluster;
  std::uint64_t version = 0;
  bool clustered = false;
  std::string leader;
  std::uint64_t nodes = 0, nodes_up = 0, drives = 0, drives_up = 0, metadata_members = 0, metadata_members_up = 0, groups = 0,
                groups_led = 0;
  std::string storage_class;
  std::uint64_t ring_epoch = 0, buckets = 0, objects = 0, repair_waiting_blocks = 0;
  std::uint64_t deleted_objects = 0;  // or parts of objects, whose space is freed after the grace period
  Space capacity;
  Redundancy redundancy;
  std::optional<Authority> authority;
  Health health{};
  std::vector<Problem> problems;
  std::vector<Notice> notices;
  std::vector<Job> jobs;
  std::optional<std::vector<BackupSummary>> backups;  // absent: there are none
  // Marked out by the cluster, which takes them back when they return. They count in `nodes` and `drives`, but not as up.
  std::optional<std::uint64_t> awaited_nodes, awaited_drives;
  std::optional<std::string> exposure;  // what a stolen drive would reveal
};
BOOST_DESCRIBE_STRUCT(ClusterStatus, (),
                      (cluster, version, clustered, leader, nodes, nodes_up, drives, drives_up, metadata_members,
                       metadata_members_up, groups, groups_led, storage_class, ring_epoch, buckets, objects,
                       repair_waiting_blocks, deleted_objects, capacity, redundancy, authority, health, problems, notices, jobs,
                       backups, awaited_nodes, awaited_drives, exposure))

// --- Nodes and drives ---

BOOST_DEFINE_ENUM_CLASS(Presence, up, draining, down, out)

BOOST_DEFINE_ENUM_CLASS(NodeRole, gateway, metadata, chunkserver)

struct Node {
  std::string name;
  Presence state{};
  bool leader = false;
  std::vector<NodeRole> roles;
  std::vector<std::string> domain;
  std::string address, s3_endpoint, admin_endpoint;
  std::uint64_t down_seconds = 0, drives = 0, drives_up = 0;
  Nullable<std::uint64_t> capacity_bytes, used_bytes;
  std::optional<Time> maintenance_until;
  std::optional<bool> awaited;  // it is out, and is taken back when it returns
  // Absent while it is down.
  std::optional<std::string> machine;  // changes at each boot
  std::optional<bool> encrypted;       // its drives have been converted
  std::optional<bool> master_key_on_drives;
};
BOOST_DESCRIBE_STRUCT(Node, (),
                      (name, state, leader, roles, domain, address, s3_endpoint, admin_endpoint, down_seconds, drives, drives_up,
                       capacity_bytes, used_bytes, maintenance_until, awaited, machine, encrypted, master_key_on_drives))

struct NodeList {
  std::vector<Node> items;
};
BOOST_DESCRIBE_STRUCT(NodeList, (), (items))

struct Drive {
  std::string name, id;
  Presence state{};
  std::string node, path;
  Nullable<std::uint64_t> capacity_bytes, used_bytes, available_bytes, shards;
  std::optional<Time> oldest_removed, erased_by;  // of what was removed and is not erased yet
  double weight = 0;
  std::uint64_t places = 0;
  bool full = false;
  std::string device;
  bool shared_device = false;
  std::optional<bool> fixed_weight;
  std::optional<bool> metadata_only;
  std::optional<std::uint64_t> pending_metadata_copies;
};
BOOST_DESCRIBE_STRUCT(Drive, (),
                      (name, id, state, node, path, capacity_bytes, used_bytes, available_bytes, shards, oldest_removed,
                       erased_by, weight, places, full, device, shared_device, fixed_weight, metadata_only,
                       pending_metadata_copies))

struct DriveList {
  std::vector<Drive> items;
};
BOOST_DESCRIBE_STRUCT(DriveList, (), (items))

struct Ring {
  std::uint64_t epoch = 0, partitions = 0, width = 0;
  double imbalance = 0;
  std::uint64_t crowded_rows = 0;
  std::vector<std::uint64_t> previous_epochs;
  std::vector<Drive> drives;
};
BOOST_DESCRIBE_STRUCT(Ring, (), (epoch, partitions, width, imbalance, crowded_rows, previous_epochs, drives))

struct Deduplicated {
  std::string tenant;
  std::uint64_t stored_bytes = 0, saved_bytes = 0;
};
BOOST_DESCRIBE_STRUCT(Deduplicated, (), (tenant, stored_bytes, saved_bytes))

struct Compressed {
  std::string tenant;
  std::uint64_t stored_bytes = 0, saved_bytes = 0;
};
BOOST_DESCRIBE_STRUCT(Compressed, (), (tenant, stored_bytes, saved_bytes))

struct NodeCapacity : Space {
  std::string name;
  std::uint64_t drives = 0;
};
BOOST_DESCRIBE_STRUCT(NodeCapacity, (Space), (name, drives))

struct Capacity {
  std::string storage_class;
  Space total;
  std::vector<Deduplicated> deduplicated;
  std::vector<Compressed> compressed;
  std::vector<NodeCapacity> nodes;
  std::optional<std::uint64_t> stored_bytes;  // of all objects, with old versions, trash and unfinished uploads
  std::optional<std::uint64_t> remote_bytes;  // of those, at the remotes of storage classes
  std::optional<std::string> room_limit;      // of STANDARD
  std::optional<std::uint64_t> upload_bytes;  // of stored_bytes, those of unfinished uploads
};
BOOST_DESCRIBE_STRUCT(Capacity, (),
                      (storage_class, total, deduplicated, compressed, nodes, stored_bytes, remote_bytes, room_limit,
                       upload_bytes))

struct StorageClass {
  std::string name, code;
  std::uint64_t objects = 0, bytes = 0, available_bytes = 0;
  std::optional<std::string> remote;  // of a class with the code "remote", as the next
  std::optional<std::uint64_t> remote_bytes;
  std::optional<std::string> room_limit;      // what keeps free space from being used, and what would help
  std::optional<std::string> below_rule;      // what the cluster must survive and this code cannot, such as "zone"
  std::optional<std::uint64_t> upload_bytes;  // of `bytes`, those of unfinished uploads
};
BOOST_DESCRIBE_STRUCT(StorageClass, (),
                      (name, code, objects, bytes, available_bytes, remote, remote_bytes, room_limit, below_rule, upload_bytes))

struct StorageClassList {
  std::vector<StorageClass> items;
};
BOOST_DESCRIBE_STRUCT(StorageClassList, (), (items))

struct StopQuery {
  std::vector<std::string> nodes;
};
BOOST_DESCRIBE_STRUCT(StopQuery, (), (nodes))

struct StopReason {
  std::string code, message;
};
BOOST_DESCRIBE_STRUCT(StopReason, (), (code, message))

struct StopCheck {
  bool ok = false;
  std::vector<std::string> nodes;
  std::vector<StopReason> reasons;
};
BOOST_DESCRIBE_STRUCT(StopCheck, (), (ok, nodes, reasons))

struct MaintenanceRequest {
  std::optional<std::string> node;
  std::uint64_t seconds = 0;
  std::optional<std::vector<std::string>> nodes;  // in place of `node`
};
BOOST_DESCRIBE_STRUCT(MaintenanceRequest, (), (node, seconds, nodes))

struct Maintenance {
  std::string node;
  std::optional<Time> until;
  std::vector<std::string> nodes;  // `node` is the first
};
BOOST_DESCRIBE_STRUCT(Maintenance, (), (node, until, nodes))

// --- Changes of the layout ---

struct InitRequest {
  std::optional<std::string> listen;
};
BOOST_DESCRIBE_STRUCT(InitRequest, (), (listen))

struct JoinRequest {
  std::optional<std::uint64_t> valid_seconds;
};
BOOST_DESCRIBE_STRUCT(JoinRequest, (), (valid_seconds))

struct JoinGrant {
  std::string join, token;
  Time expires;
};
BOOST_DESCRIBE_STRUCT(JoinGrant, (), (join, token, expires))

struct Change {
  ChangeKind kind{};
  std::optional<std::string> node{}, drive{}, path{}, class_{}, code{};
  std::optional<bool> allow_fewer_voters{}, allow_no_redundancy{}, accept_data_loss{};
  std::optional<std::uint64_t> partitions{}, weight_bytes{};
  std::optional<std::vector<std::string>> nodes{};  // in place of `node`: they change together
  std::optional<std::string> rule{};
};
BOOST_DESCRIBE_STRUCT(Change, (),
                      (kind, node, drive, path, class_, code, allow_fewer_voters, allow_no_redundancy, accept_data_loss,
                       partitions, weight_bytes, nodes, rule))

struct PlanRequest {
  Change change;
};
BOOST_DESCRIBE_STRUCT(PlanRequest, (), (change))

struct ApplyRequest : PlanRequest {
  std::string plan_id;
};
BOOST_DESCRIBE_STRUCT(ApplyRequest, (PlanRequest), (plan_id))

struct Layout {
  std::uint64_t drives = 0, capacity_bytes = 0;
  double imbalance = 0;
  std::uint64_t crowded_rows = 0;
  std::uint64_t usable_bytes = 0;  // of STANDARD objects
  std::string code, survives;
};
BOOST_DESCRIBE_STRUCT(Layout, (), (drives, capacity_bytes, imbalance, crowded_rows, usable_bytes, code, survives))

struct Plan {
  std::string id, summary;
  bool changes_nothing = false;
  Layout before, after;
  std::uint64_t places_total = 0, places_moved = 0, places_minimum = 0, bytes_to_move = 0, seconds = 0;
  std::vector<std::string> warnings;
  bool lowers_protection = false;
};
BOOST_DESCRIBE_STRUCT(Plan, (),
                      (id, summary, changes_nothing, before, after, places_total, places_moved, places_minimum, bytes_to_move,
                       seconds, warnings, lowers_protection))

struct Applied {
  std::uint64_t version = 0;
  std::optional<std::string> job;
};
BOOST_DESCRIBE_STRUCT(Applied, (), (version, job))

// --- Upgrades ---

struct NodeProgram {
  std::string name;
  bool up = false;
  Nullable<std::string> program;
  Nullable<std::uint64_t> level_max;
};
BOOST_DESCRIBE_STRUCT(NodeProgram, (), (name, up, program, level_max))

struct Upgrade {
  std::uint64_t level = 0, newest_level = 0;
  bool can_finish = false;
  std::string blocked_by;
  std::vector<NodeProgram> nodes;
};
BOOST_DESCRIBE_STRUCT(Upgrade, (), (level, newest_level, can_finish, blocked_by, nodes))

// --- Compaction ---

struct NodeCompaction {
  std::string node = {};
  bool running = false;
  std::uint64_t reclaimable_bytes = 0;
  std::optional<std::string> error = {};         // why the node could not be asked
  std::vector<std::string> skipped_drives = {};  // that are down
};
BOOST_DESCRIBE_STRUCT(NodeCompaction, (), (node, running, reclaimable_bytes, error, skipped_drives))

struct Compaction {
  std::vector<NodeCompaction> items;
};
BOOST_DESCRIBE_STRUCT(Compaction, (), (items))

// --- Operations ---

inline constexpr Operation<ClusterStatus> kGetCluster{"GET", "cluster", "GetCluster", "Health and summary."};
inline constexpr Operation<ClusterStatus, InitRequest> kInitCluster{"POST", "cluster/init", "InitCluster",
                                                                    "Open the cluster port of a single node."};
inline constexpr Operation<JoinGrant, JoinRequest> kCreateJoinToken{"POST", "cluster/tokens", "CreateJoinToken",
                                                                    "Create a token with which one node can join."};
inline constexpr Operation<ClusterStatus> kRotateAuthority{"POST", "cluster/authority", "RotateAuthority",
                                                           "Start a rotation of the cluster's CA."};
inline constexpr Operation<NodeList> kListNodes{"GET", "nodes", "ListNodes", "All nodes."};
inline constexpr Operation<StopCheck, StopQuery> kCheckStop{
    "POST", "nodes/ok-to-stop", "CheckStop",
    "Whether these nodes can be down together. If not: QUORUM_LOST, GROUP_UNKNOWN, DATA_UNREADABLE or DATA_UNKNOWN."};
inline constexpr Operation<Maintenance, MaintenanceRequest> kSetMaintenance{
    "POST", "nodes/maintenance", "SetMaintenance", "Reserve the stop of nodes and postpone their rebuild; 0 seconds end that."};
inline constexpr Operation<DriveList> kListDrives{"GET", "drives", "ListDrives", "All drives."};
inline constexpr Operation<Ring> kGetRing{"GET", "ring", "GetRing", "The placement ring."};
inline constexpr Operation<Capacity> kGetCapacity{"GET", "capacity", "GetCapacity", "Raw and usable space by node."};
inline constexpr Operation<StorageClassList> kListClasses{"GET", "classes", "ListClasses",
                                                          "The storage classes and what they hold."};
inline constexpr Operation<Plan, PlanRequest> kPlanChange{"POST", "plans", "PlanChange",
                                                          "Show what a change of the layout would do."};
inline constexpr Operation<Applied, ApplyRequest> kApplyChange{"POST", "changes", "ApplyChange",
                                                               "Apply a change as it was planned."};
inline constexpr Operation<JobList> kListJobs{
    "GET", "jobs", "ListJobs", "Running and recent jobs, oldest first; also backups, restores, imports and replication."};
inline constexpr Operation<Job> kGetJob{"GET", "jobs/{job}", "GetJob", "One job."};
inline constexpr Operation<Job> kPauseJob{"POST", "jobs/{job}/pause", "PauseJob", "Pause a job."};
inline constexpr Operation<Job> kResumeJob{"POST", "jobs/{job}/resume", "ResumeJob", "Resume a job."};
inline constexpr Operation<Job> kCancelJob{"POST", "jobs/{job}/cancel", "CancelJob", "Cancel a job."};
inline constexpr Operation<RepairStatus> kGetRepair{"GET", "repair", "GetRepair", "The repair backlog and its limits."};
inline constexpr Operation<RepairStatus, RepairChange> kSetRepair{"POST", "repair", "SetRepair",
                                                                  "Pause, resume or throttle background work."};
inline constexpr Operation<LostObjectList> kListLostObjects{"GET", "repair/lost", "ListLostObjects",
                                                            "The first page of unreadable objects."};
inline constexpr Operation<LostObjectList> kListMoreLostObjects{"GET", "repair/lost/{next}", "ListMoreLostObjects",
                                                                "A further page."};
inline constexpr Operation<ScrubStatus> kGetScrub{"GET", "scrub", "GetScrub", "The latest scrub."};
inline constexpr Operation<Job> kStartScrub{"POST", "scrub", "StartScrub", "Verify every shard."};
inline constexpr Operation<Job> kStartDeepScrub{"POST", "scrub/deep", "StartDeepScrub", "Verify every shard and every object."};
inline constexpr Operation<OrphansStatus> kGetOrphans{"GET", "orphans", "GetOrphans", "The latest removal of orphans."};
inline constexpr Operation<Job> kRemoveOrphans{"POST", "orphans", "RemoveOrphans",
                                               "Remove shards that failed uploads have left."};
inline constexpr Operation<LifecycleStatus> kGetLifecycle{"GET", "lifecycle", "GetLifecycle",
                                                          "The progress of lifecycle rules by bucket."};
inline constexpr Operation<Compaction> kGetCompaction{"GET", "compact", "GetCompaction",
                                                      "Whether each node still compacts, and its garbage."};
inline constexpr Operation<Compaction> kStartCompaction{"POST", "compact", "StartCompaction",
                                                        "Rewrite all segments that have garbage."};
inline constexpr Operation<Upgrade> kGetUpgrade{"GET", "upgrade", "GetUpgrade",
                                                "The feature level and the program of each node."};
inline constexpr Operation<Upgrade> kFinishUpgrade{"POST", "upgrade/finish", "FinishUpgrade", "Raise the feature level."};

}  // namespace gabion::serve::doc
