#include "server/admin/cluster/admin_json.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json/value_to.hpp>

#include "chunkserver/shard_index.h"
#include "common/text.h"
#include "metadata/cluster/ring_change.h"
#include "server/admin/health/cluster_health.h"
#include "server/admin/health/data_health.h"
#include "server/admin/health/exposure.h"
#include "server/admin/health/redundancy.h"
#include "server/admin/json_texts.h"
#include "server/admin/health/node_health.h"
#include "server/admin/health/room_view.h"
#include "server/admin/health/shared_devices.h"
#include "server/admin/health/voters.h"

namespace gabion::serve {
namespace {

using boost::json::object;

template <class Document>
void set_tolerance(Document& out, ring::Tolerance tolerance) {
  out.survives_nodes = std::max(0, tolerance.nodes);
  out.survives_drives = std::max(0, tolerance.drives);
}

doc::Redundancy redundancy_json(const ClusterView& view) {
  const Redundancy redundancy = redundancy_of(view);
  doc::Redundancy out;
  out.summary = redundancy_text(view, redundancy);
  out.known = redundancy.unknown.empty();
  out.readable = nothing_unreadable(redundancy);
  set_tolerance(out, redundancy.unknown.empty() ? redundancy.overall() : ring::Tolerance());
  if (const auto devices = devices_survived(view)) out.survives_devices = std::min(*devices, out.survives_drives);
  out.lost_objects = are_objects_only_offline(view) ? 0 : view.stored.damaged_objects + view.stored.unavailable_objects;
  std::uint64_t underprotected = 0;
  for (std::size_t i = 0; i < redundancy.codings.size(); ++i) {
    const CodingView& coding = view.stored.codings[i];
    doc::StoredCoding& item = out.stored.emplace_back();
    item.class_ = coding.storage_class;
    item.code = coding_text(coding);
    item.bytes = coding.bytes;
    item.underprotected = coding.underprotected;
    item.readable = redundancy.codings[i].readable();
    set_tolerance(item, redundancy.codings[i]);
    if (coding.underprotected) underprotected += coding.bytes;
  }
  out.underprotected_bytes = underprotected;
  const Levels& levels = view.stored.levels;
  out.rule = {levels.word(levels.rule), levels.is_automatic, out.known && redundancy.overall().meets(levels.rule),
              fmt::format("the cluster must survive the loss of a {} ({})", levels.noun(levels.rule),
                          levels.is_automatic ? "automatic" : "set by an operator")};
  out.data = out.known ? tolerance_text(redundancy.data, levels) : "not known: " + redundancy.unknown;
  out.metadata = tolerance_text(redundancy.metadata, levels);
  return out;
}

doc::Findings findings_json(const ScrubView& findings) {
  doc::Findings out;
  out.summary = findings_text(findings);
  out.bad_shards = findings.bad_shards;
  out.unread_shards = findings.unread_shards;
  out.unread_drives = findings.unread_drives;
  out.verified_objects = findings.verified_objects;
  out.decrypted_objects = findings.decrypted_objects;
  out.destroyed_objects = findings.destroyed_objects;
  out.suspect_objects = findings.suspect_objects;
  out.lost_objects = findings.lost_objects;
  out.failed_listings = findings.failed_listings;
  out.metadata_problems = findings.metadata_problems;
  return out;
}

template <class Item>
doc::Presence state_of(const Item& item) {
  if (item.out) return doc::Presence::out;
  if (!item.up) return doc::Presence::down;
  return item.draining ? doc::Presence::draining : doc::Presence::up;
}

// What nobody has told yet is null, not 0.
doc::Nullable<std::uint64_t> figure(bool known, std::uint64_t number) { return {known ? std::optional(number) : std::nullopt}; }

struct Space {
  std::uint64_t drives = 0, drives_up = 0, capacity = 0, used = 0, available = 0, reclaimable = 0;
  bool known = true;  // of every drive that counts as up
};

Space space_of(const ClusterView& view, NodeId node) {
  Space space;
  for (const DriveView& drive : view.drives) {
    if ((drive.out && !drive.awaited) || (node != NodeId{} && drive.node != node)) continue;
    ++space.drives;
    if (drive.out) continue;
    space.drives_up += drive.up ? 1 : 0;
    if (drive.metadata_only) continue;
    space.capacity += drive.capacity;
    space.used += drive.used + drive.metadata;
    space.available += drive.available;
    space.reclaimable += drive.reclaimable;
    space.known = space.known && (drive.known() || !drive.up);
  }
  return space;
}

// The space of the cluster, and the bytes of STANDARD objects that fit into all of it and into its free part.
struct UsableSpace {
  Space raw;
  std::uint64_t capacity = 0, available = 0;
};

UsableSpace usable_space_of(const ClusterView& view) {
  const erasure::Profile standard{view.data_shards, view.parity_shards};
  return {space_of(view, NodeId{}), room_for(view, standard, &DriveView::capacity),
          room_for(view, standard, &DriveView::available)};
}

// A node has a share of the room by its share of the raw space.
doc::Space space_json(const UsableSpace& all, const Space& space) {
  using metadata::cluster::share_of;
  doc::Space out;
  out.raw_bytes = figure(space.known, space.capacity);
  out.used_bytes = figure(space.known, space.used);
  out.available_bytes = figure(space.known, space.available);
  out.reclaimable_bytes = figure(space.known, space.reclaimable);
  out.usable_bytes = figure(space.known, share_of(all.capacity, space.capacity, all.raw.capacity));
  out.usable_available_bytes = figure(space.known, share_of(all.available, space.available, all.raw.available));
  return out;
}

// What an operator should know, and what does not change the health.
std::vector<doc::Notice> notices_json(const ClusterView& view) {
  std::vector<doc::Notice> out;
  for (const SharedDevice& shared : shared_devices(view)) {
    doc::Notice item;
    item.code = "SHARED_DEVICE";
    item.message = fmt::format("{} drives are on the same device ({}) and fail together: {}", shared.drives.size(),
                                  shared.device, fmt::join(shared.drives, ", "));
    item.drives = shared.drives;
    out.push_back(std::move(item));
  }
  for (const TemporaryDrives& temporary : temporary_drives(view)) {
    doc::Notice& item = out.emplace_back();
    item.code = "TEMPORARY_DRIVE";
    item.message = temporary.message;
    item.drives = temporary.drives;
  }
  for (const NodeView& node : view.nodes) {
    if (node.unused_metadata_drives.empty()) continue;
    doc::Notice item;
    item.code = "METADATA_DRIVES_UNUSED";
    item.message = fmt::format(
        "{} keeps no metadata on {}, although metadata.drives says so. Check the mounts, take removed drives out of the "
        "setting, and restart the node",
        to_string(node.id), fmt::join(node.unused_metadata_drives, ", "));
    out.push_back(std::move(item));
  }
  if (view.upgrade_unfinished) {
    doc::Notice& item = out.emplace_back();
    item.code = doc::kUpgradeUnfinished;
    item.message = "the new release's features are off. Once every node runs it, run: gabion admin upgrade finish";
  }
  return out;
}

doc::Layout layout_json(const LayoutView& layout) {
  doc::Layout out;
  out.drives = layout.drives;
  out.capacity_bytes = layout.capacity;
  out.imbalance = layout.imbalance;
  out.crowded_rows = layout.crowded_rows;
  out.usable_bytes = layout.usable;
  out.code = layout.code;
  out.survives = layout.survives;
  return out;
}

Result<std::string> text_member(const object& request, std::string_view name) {
  const auto* value = request.if_contains(name);
  if (value == nullptr || !value->is_string() || value->get_string().empty()) {
    return Error(Errc::invalid, fmt::format("\"{}\" must be a non-empty string", name));
  }
  return std::string(value->get_string());
}

bool names_node(ChangeKind kind) {
  return kind == ChangeKind::drain_node || kind == ChangeKind::undrain_node || kind == ChangeKind::remove_node ||
         kind == ChangeKind::give_up_node || kind == ChangeKind::add_drive;
}
bool names_drive(ChangeKind kind) {
  return kind == ChangeKind::drain_drive || kind == ChangeKind::undrain_drive || kind == ChangeKind::remove_drive ||
         kind == ChangeKind::replace_drive || kind == ChangeKind::weigh_drive;
}

}  // namespace

object cluster_json(const ClusterView& view) {
  doc::ClusterStatus out;
  out.cluster = view.id.to_hex();
  out.version = view.version;
  out.clustered = view.clustered;
  out.leader = view.leader == NodeId{} ? "" : gabion::to_string(view.leader);
  std::uint64_t nodes = 0, nodes_up = 0;
  for (const NodeView& node : view.nodes) {
    nodes += !node.out || node.awaited ? 1 : 0;
    nodes_up += !node.out && node.up ? 1 : 0;
  }
  if (const auto awaited = std::ranges::count_if(view.nodes, &NodeView::awaited); awaited != 0) {
    out.awaited_nodes = static_cast<std::uint64_t>(awaited);
    out.awaited_drives = static_cast<std::uint64_t>(std::ranges::count_if(view.drives, &DriveView::awaited));
  }
  const Space space = space_of(view, NodeId{});
  out.nodes = nodes;
  out.nodes_up = nodes_up;
  out.drives = space.drives;
  out.drives_up = space.drives_up;
  const VoterCount voters = count_voters(view);
  out.metadata_members = voters.all;
  out.metadata_members_up = voters.up;
  out.groups = view.groups.size();
  for (const RaftGroupView& group : view.groups) out.groups_led += group.leader != NodeId{} ? 1 : 0;
  out.storage_class = fmt::format("{}+{}", view.data_shards, view.parity_shards);
  out.ring_epoch = view.ring.epoch;
  out.buckets = view.buckets;
  out.objects = view.objects;
  out.deleted_objects = view.deleted_objects;
  out.repair_waiting_blocks = view.repair.waiting_blocks;
  out.capacity = space_json(usable_space_of(view), space);
  out.redundancy = redundancy_json(view);
  out.exposure = doc::text_if_set(exposure_text(view));
  if (view.authority.expires != 0) {
    doc::Authority& authority = out.authority.emplace();
    authority.expires = doc::Time{view.authority.expires};
    authority.changing = view.authority.changing;
    for (const NodeId node : view.authority.waits_for) authority.waits_for.push_back(gabion::to_string(node));
  }
  const auto found = problems(view);
  out.health = health(found);
  for (const Problem& problem : found) {
    out.problems.push_back({problem.severity, std::string(problem.code.name()), problem.message, problem.action,
                            doc::text_if_set(problem.subject), problem.ends == Ends::by_itself});
  }
  out.notices = notices_json(view);
  for (const JobView& job : view.jobs) {
    if (job.state == JobState::running || job.state == JobState::paused) out.jobs.push_back(job_json(job));
  }
  for (const BackupView& backup : view.backups) {
    if (!out.backups) out.backups.emplace();
    doc::BackupSummary& summary = out.backups->emplace_back();
    summary.name = backup.name;
    summary.state = backup.state;
    summary.lag_seconds = backup.lag_seconds;
    if (backup.protected_until != 0) summary.protected_until = doc::Time{backup.protected_until};
    if (backup.last_good_drill != 0) summary.last_good_drill = doc::Time{backup.last_good_drill};
  }
  return doc::write(out);
}

doc::Node node_json(const ClusterView& view, const NodeView& node) {
  doc::Node out;
  out.name = gabion::to_string(node.id);
  out.state = state_of(node);
  out.leader = node.id == view.leader;
  if (node.gateway) out.roles.push_back(doc::NodeRole::gateway);
  if (node.metadata) out.roles.push_back(doc::NodeRole::metadata);
  if (node.chunkserver) out.roles.push_back(doc::NodeRole::chunkserver);
  out.domain = node.domain;
  out.address = node.address;
  out.s3_endpoint = node.s3_endpoint;
  out.admin_endpoint = node.admin_endpoint;
  out.down_seconds = node.up ? 0 : node.down_seconds;
  if (node.maintenance_until != 0) out.maintenance_until = doc::Time{node.maintenance_until};
  if (node.awaited) out.awaited = true;
  if (node.exposure) {
    out.encrypted = node.exposure->cause() > metadata::cluster::DriveExposure::CONVERTING;
    out.master_key_on_drives = node.exposure->has_master_key();
  }
  for (const DriveView& drive : view.drives) {
    if (node.up && drive.node == node.id && !drive.machine.empty()) out.machine = drive.machine;
  }
  const Space space = space_of(view, node.id);
  out.drives = space.drives;
  out.drives_up = space.drives_up;
  out.capacity_bytes = figure(space.known, space.capacity);
  out.used_bytes = figure(space.known, space.used);
  return out;
}

doc::Drive drive_json(const ClusterView& view, const DriveView& drive) {
  doc::Drive out;
  out.name = drive.name;
  out.id = drive.id.to_hex();
  out.state = state_of(drive);
  out.node = gabion::to_string(drive.node);
  out.path = drive.path;
  out.capacity_bytes = figure(drive.known(), drive.capacity);
  out.used_bytes = figure(drive.known(), drive.metadata_only ? drive.metadata : drive.used);
  out.available_bytes = figure(drive.known(), drive.available);
  out.shards = figure(drive.known(), drive.shards);
  if (drive.garbage_since != 0) {  // the oldest that was removed and is not erased yet
    if (drive.garbage_since != chunkserver::kLongAgo) out.oldest_removed = doc::Time{drive.garbage_since};
    out.erased_by = doc::Time{drive.erase_by};
  }
  out.weight = drive.weight;
  if (drive.fixed_weight) out.fixed_weight = true;
  if (drive.metadata_only) out.metadata_only = true;
  if (drive.pending_metadata_copies != 0) out.pending_metadata_copies = drive.pending_metadata_copies;
  out.places = drive.places;
  out.full = drive.full;
  out.device = drive.device;
  out.shared_device = shares_device(view, drive);
  return out;
}

object ring_json(const ClusterView& view) {
  doc::Ring out;
  out.epoch = view.ring.epoch;
  out.partitions = view.ring.partitions;
  out.width = view.ring.width;
  out.imbalance = view.ring.imbalance;
  out.crowded_rows = view.ring.crowded_rows;
  out.previous_epochs = view.ring.previous_epochs;
  for (const DriveView& drive : view.drives) {
    if (!drive.out || drive.places != 0) out.drives.push_back(drive_json(view, drive));
  }
  return doc::write(out);
}

object capacity_json(const ClusterView& view, const std::vector<ClassView>& classes) {
  doc::Capacity out;
  for (const ClassView& known : classes) {
    out.stored_bytes = out.stored_bytes.value_or(0) + known.bytes;
    out.upload_bytes = out.upload_bytes.value_or(0) + known.upload_bytes;
    if (!known.remote.empty()) out.remote_bytes = out.remote_bytes.value_or(0) + known.remote_bytes;
  }
  out.storage_class = fmt::format("{}+{}", view.data_shards, view.parity_shards);
  const UsableSpace usable = usable_space_of(view);
  out.total = space_json(usable, usable.raw);
  if (!classes.empty()) out.room_limit = doc::text_if_set(classes.front().room_limit);
  for (const DeduplicatedView& of : view.deduplicated) {
    out.deduplicated.push_back({of.tenant, of.stored, of.saved});
  }
  for (const DeduplicatedView& of : view.compressed) out.compressed.push_back({of.tenant, of.stored, of.saved});
  for (const NodeView& node : view.nodes) {
    if (node.out) continue;
    const Space space = space_of(view, node.id);
    out.nodes.push_back({space_json(usable, space), gabion::to_string(node.id), space.drives});
  }
  return doc::write(out);
}

object classes_json(const std::vector<ClassView>& classes) {
  doc::StorageClassList out;
  for (const ClassView& known : classes) {
    doc::StorageClass& item = out.items.emplace_back();
    item.name = known.name;
    item.code = fmt::format("{}+{}", known.data_shards, known.parity_shards);
    item.objects = known.objects;
    item.bytes = known.bytes;
    item.upload_bytes = known.upload_bytes;
    item.available_bytes = known.available;
    item.room_limit = doc::text_if_set(known.room_limit);
    item.below_rule = doc::text_if_set(known.below_rule);
    if (known.remote.empty()) continue;
    item.code = "remote";
    item.remote = known.remote;
    item.remote_bytes = known.remote_bytes;
  }
  return doc::write(out);
}

object repair_json(const ClusterView& view) {
  doc::RepairStatus out;
  out.waiting_blocks = view.repair.waiting_blocks;
  out.paused = view.repair.paused;
  out.bytes_per_second = view.repair.bytes_per_second;
  for (const JobView& job : view.jobs) {
    const bool open = job.state == JobState::running || job.state == JobState::paused;
    if (job.kind == JobKind::rebalance && open) out.jobs.push_back(job_json(job));
  }
  return doc::write(out);
}

doc::Job job_json(const JobView& job) {
  doc::Job out;
  out.name = fmt::format("J-{}", job.id);
  out.type = job.kind;
  out.state = job.state;
  out.reason = job.reason;
  if (job.next != 0) out.next = fmt::format("J-{}", job.next);
  out.started = doc::Time{job.started};
  if (job.finished != 0) out.finished = doc::Time{job.finished};
  out.blocks_done = job.blocks_done;
  out.blocks_total = job.blocks_total;
  out.bytes_moved = job.bytes_moved;
  out.failed_blocks = job.failed_blocks;
  if (job.kind == JobKind::scrub) out.deep = job.deep;
  if (job.findings) out.findings = findings_json(*job.findings);
  out.bytes_per_second = job.bytes_per_second;
  const bool done = job.state == JobState::done;
  out.fraction = done ? 1.0 : job.fraction;
  if (job.seconds_left && !done) out.seconds_left = *job.seconds_left;
  if (!job.waiting_for.empty()) out.waiting_for = job.waiting_for;
  for (const WorkerView& worker : job.workers) out.workers.push_back({gabion::to_string(worker.node), worker.finished});
  return out;
}

doc::RaftGroup raft_json(const RaftGroupView& group) {
  doc::RaftGroup out;
  out.group = group.group;
  out.leader = group.leader == NodeId{} ? "" : gabion::to_string(group.leader);
  out.term = group.term;
  out.last_index = group.last_index;
  out.committed = group.committed;
  out.applied = group.applied;
  for (const RaftMemberView& member : group.members) {
    doc::RaftMember& item = out.members.emplace_back();
    item.node = gabion::to_string(member.node);
    item.role = member.role;
    item.leader = member.node == group.leader;
    if (member.matched) {
      item.matched = *member.matched;
      item.behind = group.last_index - std::min(group.last_index, *member.matched);
    }
  }
  return out;
}

object plan_json(const Plan& plan) {
  doc::Plan out;
  out.id = plan.id;
  out.summary = plan.summary;
  out.changes_nothing = plan.changes_nothing;
  out.before = layout_json(plan.before);
  out.after = layout_json(plan.after);
  out.places_total = plan.places_total;
  out.places_moved = plan.places_moved;
  out.places_minimum = plan.places_minimum;
  out.bytes_to_move = plan.bytes_to_move;
  out.seconds = plan.seconds;
  out.warnings = plan.warnings;
  out.lowers_protection = plan.lowers_protection;
  return doc::write(out);
}

Result<NodeId> node_of(std::string_view name) {
  const auto number = name.starts_with('n') ? parse_u64(name.substr(1)) : std::nullopt;
  if (!number || *number == 0 || *number > UINT32_MAX) {
    return Error(Errc::invalid, fmt::format("'{}' is not a node name such as n3", name));
  }
  return NodeId{static_cast<std::uint32_t>(*number)};
}

Result<std::vector<NodeId>> nodes_named_in(const object& request) {
  const auto* const names = request.if_contains("nodes");
  const bool is_one = names == nullptr && request.contains("node");
  const Error malformed(Errc::invalid, is_one ? "\"node\" must be a node name such as n3"
                                              : "\"node\" must be a node name such as n3, or \"nodes\" a non-empty list of them");
  if (!is_one && (names == nullptr || !names->is_array() || names->get_array().empty())) return malformed;
  std::vector<NodeId> out;
  for (const boost::json::value& name : is_one ? boost::json::array{request.at("node")} : names->get_array()) {
    if (!name.is_string()) return malformed;
    TRY(const NodeId id, node_of(name.get_string()));
    if (std::ranges::count(out, id) == 0) out.push_back(id);
  }
  return out;
}

Result<std::uint64_t> job_of(std::string_view name) {
  const auto number = parse_u64(name.starts_with("J-") ? name.substr(2) : name);
  if (!number || *number == 0) return Error(Errc::invalid, fmt::format("'{}' is not a job ID such as J-12", name));
  return *number;
}

Result<Change> change_of(const object& request) {
  TRY(const std::string kind, text_member(request, "kind"));
  const auto known = doc::enumerator_named<ChangeKind>(kind);
  if (!known) return Error(Errc::invalid, fmt::format("unknown change type '{}'", kind));
  Change change;
  change.kind = *known;
  if (names_node(change.kind)) {
    TRY(change.nodes, nodes_named_in(request));
    if (change.kind == ChangeKind::add_drive && change.nodes.size() != 1) return Error(Errc::invalid, "a drive is in one node");
  }
  if (change.kind == ChangeKind::set_rule) {
    TRY(change.rule, text_member(request, "rule"));
  }
  TRY(change.allow_fewer_voters, flag_in(request, "allowFewerVoters"));
  TRY(change.allow_no_redundancy, flag_in(request, "allowNoRedundancy"));
  TRY(change.accept_data_loss, flag_in(request, "acceptDataLoss"));
  if (const auto* const given = request.if_contains("partitions")) {
    const auto partitions = boost::json::try_value_to<std::uint32_t>(*given);
    if (!partitions || *partitions == 0 || change.kind != ChangeKind::rebalance) {
      return Error(Errc::invalid, "'partitions' must be a positive number, and applies only to a rebalance");
    }
    change.partitions = *partitions;
  }
  if (request.contains("weightBytes") != (change.kind == ChangeKind::weigh_drive)) {
    return Error(Errc::invalid, "weigh-drive needs 'weightBytes' (0: the size of the drive), and no other change takes it");
  }
  TRY(change.weight_bytes, unsigned_in(request, "weightBytes", 0));
  if (names_drive(change.kind)) {
    TRY(change.drive, text_member(request, "drive"));
  }
  if (change.kind == ChangeKind::add_drive || change.kind == ChangeKind::replace_drive) {
    TRY(change.path, text_member(request, "path"));
  }
  if (change.kind == ChangeKind::set_class || change.kind == ChangeKind::remove_class) {
    TRY(change.storage_class, text_member(request, "class"));
  }
  if (change.kind == ChangeKind::set_class) {
    TRY(change.profile, text_member(request, "code"));
  }
  return change;
}

}  // namespace gabion::serve
