#include "server/admin/cluster/view_of_state.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "common/pki/server_certificate.h"
#include "common/text.h"
#include "common/typed.h"
#include "metadata/cluster/absences.h"
#include "metadata/cluster/automatic_code.h"
#include "metadata/cluster/layout.h"
#include "metadata/level.h"
#include "ring/ring.h"
#include "server/admin/health/link_health.h"

namespace gabion::serve {
namespace {

namespace cluster = metadata::cluster;
using metadata::ClusterState;

const NodeReport* report_of(const std::vector<NodeReport>& reports, std::uint32_t node) {
  const auto found = std::find_if(reports.begin(), reports.end(), [&](const NodeReport& r) { return r.node == NodeId{node}; });
  return found == reports.end() ? nullptr : &*found;
}

// A drive that was removed may be wiped at any time.
unsigned metadata_copies(const ClusterState& state, const NodeReport& report) {
  if (report.drives.empty() || !report.drives.front().holds_log) return report.metadata_copies;
  const auto counts = [&](const DriveReport& drive) {
    return drive.holds_log.value_or(false) && metadata::cluster::find_drive(state, drive.id) != nullptr;
  };
  return std::min(report.metadata_copies, std::max(1U, static_cast<unsigned>(std::ranges::count_if(report.drives, counts))));
}

NodeView node_view(const ClusterState& state, const metadata::NodeInfo& info, const NodeReport* report) {
  NodeView out;
  out.id = NodeId{info.id()};
  out.address = info.address();
  out.s3_endpoint = info.s3_endpoint();
  out.admin_endpoint = info.admin_endpoint();
  out.domain.assign(info.domain().begin(), info.domain().end());
  out.metadata = info.metadata();
  out.gateway = info.gateway();
  out.chunkserver = info.chunkserver();
  out.draining = info.draining();
  out.out = info.out();
  out.awaited = cluster::is_awaited(state, out.id);
  if (const metadata::MaintenanceWindow* const window = cluster::find_window(state, out.id)) {
    out.reserved = window->reserved();
    out.maintenance_until = window->until_us();
  }
  out.up = report != nullptr && report->up;
  out.down_seconds = report == nullptr || report->up ? 0 : report->down_seconds;
  out.unreachable = report != nullptr && report->link_fault.is_blamed;
  if (out.up) out.cut_from = report->link_fault.peers;
  out.vault_failing = out.up && report->vault_failing;
  out.key_missing = out.up && report->key_missing;
  if (out.up) out.exposure = report->exposure;
  if (out.up) out.certificate_problems = report->certificate_problems;
  out.audit_failing = out.up && report->audit_failing;
  out.audit_lost = out.up ? report->audit_lost : 0;
  out.metadata_copies = out.up ? metadata_copies(state, *report) : 0;
  out.metadata_failed = out.up && report->metadata_failed;
  out.lacks_sound_copy = out.up && report->lacks_sound_copy;
  if (out.up) out.unused_metadata_drives = report->unused_metadata_drives;
  out.foreign_rows = out.up ? report->foreign_rows : 0;
  out.clock_ahead = out.up ? report->clock_ahead : 0;
  if (out.up) out.full_metadata_drives = report->full_metadata_drives;
  return out;
}

void add_failed_copies(const NodeReport* report, std::vector<Problem>& problems) {
  if (report == nullptr || !report->up) return;
  const std::string node = to_string(report->node);
  const std::string action =
      report->lacks_sound_copy
          ? fmt::format(
                "do not replace a drive of {}, which has no sound copy left; if one is down, bring it back and restart; "
                "otherwise replace the node if the other metadata nodes are healthy, "
                "or else copy out what is readable and restore a backup on empty drives",
                node)
          : fmt::format("{} tries to replace the copy every minute; if this warning stays, replace the drive", node);
  for (const FailedCopyReport& copy : report->failed_copies) {
    problems.push_back({report->lacks_sound_copy ? Health::error : Health::warn, "METADATA_COPY_FAILED",
                        fmt::format("the copy of the metadata on {} has failed: {}", copy.drive, printable(copy.error)),
                        action});
  }
}

void add_slow_drives(const NodeReport* report, std::vector<Problem>& problems) {
  if (report == nullptr || !report->up) return;
  for (const std::string& name : report->slow_drives) {
    problems.push_back(
        {Health::warn, "DRIVE_SLOW", fmt::format("{} is much slower than its peers: writes avoid it where that is safe", name),
         "check its SMART data, its cable and other programs that use it; it returns by itself once it is fast", name});
  }
}

void add_slow_node(const NodeReport* report, std::vector<Problem>& problems) {
  if (report == nullptr || !report->up) return;
  const std::string node = to_string(report->node);
  // On a starved node the drives look slow too.
  if (report->lag_ms != 0) {
    problems.push_back({Health::warn, "NODE_SLOW",
                        fmt::format("{} is short of processor time: it waits about {} ms at a time", node, report->lag_ms),
                        "raise its CPU limit, or stop other programs on its machine; check that it does not swap", node});
  } else if (report->slow_sync_ms != 0) {
    problems.push_back({Health::warn, "NODE_SLOW",
                        fmt::format("{} writes slowly: its drives take {:.1f} s to sync", node, report->slow_sync_ms / 1000.0),
                        "check its drives for other load, and cloud volumes for throttling", node});
  }
}

std::uint64_t room_for_a_copy(const NodeReport& report) {
  std::uint64_t largest = 0;
  for (const DriveReport& drive : report.drives) largest = std::max(largest, drive.metadata);
  return cluster::room_for_metadata_copy(largest);
}

const DriveReport* report_of(const NodeReport& report, const metadata::DriveInfo& drive) {
  const auto found = std::ranges::find_if(report.drives, [&](const DriveReport& each) { return each.id.raw() == drive.id(); });
  return found == report.drives.end() ? nullptr : &*found;
}

// The drives of a node that are neither draining nor out.
struct StayingDrives {
  std::size_t all = 0, up = 0, with_copy = 0;
  std::size_t with_room = 0;  // they have no whole copy, and can get one
};

StayingDrives staying_drives(const ClusterState& state, const NodeReport& report) {
  const std::uint64_t room = room_for_a_copy(report);
  StayingDrives out;
  for (const metadata::DriveInfo& info : state.drives()) {
    if (NodeId{info.node()} != report.node || info.draining() || info.out()) continue;
    ++out.all;
    const DriveReport* const drive = report_of(report, info);
    if (drive == nullptr || !drive->up) continue;
    ++out.up;
    const std::uint64_t sharing = drive->capacity == 0 ? 1 : drive->size / drive->capacity;
    if (drive->holds_log.value_or(false))
      ++out.with_copy;
    else if (drive->available * sharing + drive->metadata > room)
      ++out.with_room;
  }
  return out;
}

// The copies that a node is going to make. While a drive is sick, it makes only those that writes need.
std::size_t copies_under_way(const ClusterState& state, const NodeReport& report) {
  const StayingDrives staying = staying_drives(state, report);
  const auto copying = static_cast<std::size_t>(std::ranges::count_if(report.full_metadata_drives, &FullDriveView::copying));
  const bool is_any_sick =
      staying.up < staying.all || !report.slow_drives.empty() || copying < report.full_metadata_drives.size();
  std::size_t goal = cluster::metadata_copies_for(state, report.node);
  if (is_any_sick) goal = std::min<std::size_t>(goal, state.nodes_size() == 1 ? 2 : 1);
  const std::size_t missing = goal - std::min(goal, staying.with_copy + report.failed_copies.size());
  return std::max(copying, std::min(missing, staying.with_room));
}

// The copies to make before a draining drive may be removed, or before a drive that stays is fully in service.
std::size_t pending_metadata_copies(const ClusterState& state, const metadata::DriveInfo& drive, const NodeReport* report) {
  const metadata::NodeInfo* const node = cluster::find_node(state, NodeId{drive.node()});
  if (node == nullptr || node->out() || drive.out()) return 0;
  const std::size_t wanted = cluster::metadata_copies_for(state, NodeId{drive.node()});
  if (report == nullptr || report->drives.empty()) return node->metadata() && drive.draining() ? wanted : 0;
  if (!report->drives.front().holds_log) return 0;  // the node has no metadata
  const DriveReport* const own = report_of(*report, drive);
  const bool has_copy = own != nullptr && own->holds_log.value_or(false);
  if (!drive.draining()) {
    if (drive.metadata_only()) return has_copy ? 0 : 1;
    return report->up ? copies_under_way(state, *report) : 0;
  }
  if (!drive.metadata_only() && !has_copy) return 0;
  const StayingDrives staying = staying_drives(state, *report);
  const std::size_t goal = std::clamp<std::size_t>(staying.up, 1, wanted);
  return report->lacks_sound_copy ? goal : goal - std::min(goal, staying.with_copy);
}

std::optional<Problem> stuck_drain(const ClusterState& state, const metadata::DriveInfo& drive, const NodeReport* report) {
  if (!drive.draining() || report == nullptr || !report->up || report->drives.empty()) return std::nullopt;
  if (report->lacks_sound_copy) return std::nullopt;  // space is not the cause
  if (pending_metadata_copies(state, drive, report) <= staying_drives(state, *report).with_room) return std::nullopt;
  return Problem{Health::warn, "METADATA_DRIVE_FULL",
                 fmt::format("too few drives have room to take the metadata from {}", cluster::drive_name(drive)),
                 fmt::format("free space on the other drives of {}, or add drives; a copy needs {}", to_string(report->node),
                             format_size(room_for_a_copy(*report)))};
}

DriveView drive_view(const ClusterState& state, const metadata::DriveInfo& info, const NodeReport* report) {
  DriveView out;
  out.id = DriveId::from_raw(info.id()).value_or(DriveId{});
  out.name = cluster::drive_name(info);
  // The one that was put in the place of a lost drive has its name.
  const auto same = std::count_if(state.drives().begin(), state.drives().end(), [&](const metadata::DriveInfo& d) {
    return cluster::drive_name(d) == out.name && (info.out() || !d.out());
  });
  if (same > 1) out.name = out.id.to_hex();
  out.node = NodeId{info.node()};
  out.path = info.path();
  const metadata::NodeInfo* node = cluster::find_node(state, out.node);
  out.draining = info.draining() || (node != nullptr && node->draining());
  out.out = info.out() || (node != nullptr && node->out());
  out.awaited = !info.out() && cluster::is_awaited(state, out.node);
  out.weight = info.weight();
  out.fixed_weight = info.fixed_weight();
  out.metadata_only = info.metadata_only();
  out.pending_metadata_copies = pending_metadata_copies(state, info, report);
  // If no replacement is recorded, a later drive of the same name shows it.
  const auto newest = std::find_if(state.drives().rbegin(), state.drives().rend(), [&](const metadata::DriveInfo& d) {
    return cluster::drive_name(d) == cluster::drive_name(info);
  });
  out.replaced = info.out() && (info.replaced() || newest->id() != info.id());
  if (report == nullptr) return out;
  out.up = report->up && report->drives.empty();  // not heard of yet
  for (const DriveReport& drive : report->drives) {
    if (drive.id != out.id) continue;
    out.up = report->up && drive.up;
    out.capacity = drive.capacity;
    out.used = drive.used;
    out.available = drive.available;
    out.shards = drive.shards;
    out.reason = printable(drive.reason);
    out.full = drive.full && !out.metadata_only;  // the metadata reports that itself
    out.reclaimable = drive.reclaimable;
    out.metadata = drive.metadata;
    out.holds_log = drive.holds_log.value_or(false);
    out.incomplete = drive.incomplete;
    out.rebuilding_index = report->up && drive.rebuilding_index;
    out.percent_done = drive.percent_done;
    out.device = drive.device;
    out.machine = drive.machine;
    out.garbage_since = drive.garbage_since;
    out.erase_by = drive.erase_by;
  }
  return out;
}

JobState state_of(metadata::JobState state) {
  switch (state) {
    case metadata::JOB_PAUSED: return JobState::paused;
    case metadata::JOB_DONE: return JobState::done;
    case metadata::JOB_CANCELLED: return JobState::cancelled;
    default: return JobState::running;
  }
}

JobKind kind_of(metadata::JobKind kind) {
  switch (kind) {
    case metadata::JOB_SCRUB: return JobKind::scrub;
    case metadata::JOB_REENCODE: return JobKind::reencode;
    case metadata::JOB_ORPHANS: return JobKind::orphans;
    default: return JobKind::rebalance;
  }
}

const JobReport* progress_of(const NodeReport* report, std::uint64_t job) {
  if (report == nullptr) return nullptr;
  const auto found = std::find_if(report->jobs.begin(), report->jobs.end(), [&](const JobReport& j) { return j.job == job; });
  return found == report->jobs.end() ? nullptr : &*found;
}

// How far one worker is, of 1.
double add_worker(JobView& view, const JobReport& progress) {
  view.blocks_done += progress.blocks_done;
  view.blocks_total += progress.blocks_total;
  view.bytes_moved += progress.bytes_moved;
  view.failed_blocks += progress.failed_blocks;
  if (progress.blocks_total == 0) return 0;
  // What was counted at the start may be less than there is by now; only a worker that is finished says so.
  return std::min(0.999, static_cast<double>(progress.blocks_done) / static_cast<double>(progress.blocks_total));
}

JobView job_view(const metadata::Job& job, const std::vector<NodeReport>& reports, WallMicros now) {
  JobView out;
  out.id = job.id();
  out.kind = kind_of(job.kind());
  out.state = state_of(job.state());
  out.reason = job.reason();
  out.next = job.next();
  out.deep = job.deep();
  for (const std::string& problem : job.metadata_problems()) out.metadata_problems.push_back(printable(problem));
  out.started = job.started_us();
  out.finished = job.finished_us();
  for (const std::uint32_t worker : job.workers()) {
    const auto& ended = job.finished_workers();
    WorkerView view;
    view.node = NodeId{worker};
    view.finished = std::find(ended.begin(), ended.end(), worker) != ended.end();
    const JobReport* progress = progress_of(report_of(reports, worker), job.id());
    double part = progress == nullptr ? 0 : add_worker(out, *progress);
    if (view.finished) part = 1;
    out.fraction += part / job.workers_size();
    if (out.state == JobState::running && progress != nullptr) {
      out.seconds_left = std::max(out.seconds_left, progress->seconds_left);
    }
    out.workers.push_back(view);
  }
  out.failed_blocks = std::max<std::uint64_t>(out.failed_blocks, job.failed_blocks());
  out.bytes_moved = std::max<std::uint64_t>(out.bytes_moved, job.bytes());
  const WallMicros worked_since = out.started + job.rested_us();
  if (out.state == JobState::running && now > worked_since) {
    const double seconds = static_cast<double>(now - worked_since) / 1e6;
    out.bytes_per_second = static_cast<std::uint64_t>(static_cast<double>(out.bytes_moved) / seconds);
  }
  return out;
}

Result<void> add_ring(const ClusterState& state, ClusterView& view) {
  if (state.ring().empty()) return {};
  TRY(const ring::Ring ring, ring::Ring::decode(state.ring()));
  view.stored.rings.push_back(ring);
  view.stored.levels = cluster::levels_of(state);
  view.stored.best_code = cluster::best_code(state);
  view.stored.automatic_code = state.automatic_class();
  view.ring.epoch = ring.epoch();
  view.ring.partitions = ring.partitions();
  view.ring.width = ring.width();
  const ring::Quality quality = ring::quality(ring);
  view.ring.imbalance = quality.imbalance;
  view.ring.crowded_rows = quality.crowded_rows;
  std::map<DriveId, std::uint32_t> places;
  for (std::uint32_t partition = 0; partition < ring.partitions(); ++partition) {
    for (const ring::DriveIndex index : ring.row(partition)) ++places[ring.drives()[index].id];
  }
  for (DriveView& drive : view.drives) {
    const auto found = places.find(drive.id);
    drive.places = found == places.end() ? 0 : found->second;
  }
  for (const std::string& encoded : state.previous_rings()) {
    TRY(const ring::Ring previous, ring::Ring::decode(encoded));
    view.ring.previous_epochs.push_back(previous.epoch());
    view.stored.rings.push_back(previous);
  }
  return {};
}

AuthorityView authority_view(const ClusterState& state, WallMicros now) {
  AuthorityView out;
  if (const auto validity = pki::read_validity(state.authority_certificate())) {
    out.expires = validity->not_after;
    out.due = now >= validity->not_before + (validity->not_after - validity->not_before) / 3 * 2;
  }
  out.changing = state.has_authority_change();
  if (!out.changing) return out;
  const auto& done = state.authority_change().nodes();
  for (const auto& node : state.nodes()) {
    if (std::find(done.begin(), done.end(), node.id()) == done.end()) out.waits_for.push_back(NodeId{node.id()});
  }
  return out;
}

}  // namespace

Result<ClusterView> view_of_state(const metadata::Metadata::VersionedClusterState& versioned,
                                  const std::vector<NodeReport>& reports, const metadata::Statistics& statistics, NodeId leader,
                                  WallMicros now) {
  const ClusterState& state = versioned.state;
  ClusterView out;
  out.id = ClusterId::from_raw(state.cluster_id()).value_or(ClusterId{});
  out.version = versioned.version;
  out.upgrade_unfinished = state.level() < metadata::kNewestLevel;
  out.clustered = !state.authority_certificate().empty();
  out.leader = leader;
  out.data_shards = state.data_shards();
  out.parity_shards = state.parity_shards();
  out.buckets = statistics.buckets;
  out.objects = statistics.objects;
  out.deleted_objects = statistics.doomed_pending;
  out.repair.waiting_blocks = statistics.repairs_pending;
  out.repair.paused = state.background().paused();
  out.repair.bytes_per_second = state.background().bytes_per_second();
  for (const auto& bytes : statistics.deduplicated) out.deduplicated.push_back({bytes.domain(), bytes.stored(), bytes.saved()});
  for (const auto& bytes : statistics.compressed) out.compressed.push_back({bytes.domain(), bytes.stored(), bytes.saved()});
  for (const auto& node : state.nodes()) out.nodes.push_back(node_view(state, node, report_of(reports, node.id())));
  out.reported = link_problems(out.nodes, reports);
  for (const auto& node : state.nodes()) add_failed_copies(report_of(reports, node.id()), out.reported);
  for (const auto& node : state.nodes()) add_slow_drives(report_of(reports, node.id()), out.reported);
  for (const auto& node : state.nodes()) add_slow_node(report_of(reports, node.id()), out.reported);
  for (const auto& drive : state.drives()) {
    DriveView& view = out.drives.emplace_back(drive_view(state, drive, report_of(reports, drive.node())));
    view.stuck_drain = stuck_drain(state, drive, report_of(reports, drive.node()));
    if (view.stuck_drain) out.reported.push_back(*view.stuck_drain);
  }
  for (const auto& job : state.jobs()) {
    out.jobs.push_back(job_view(job, reports, now));
    JobView& view = out.jobs.back();
    if (!out.repair.paused || view.state != JobState::running) continue;
    view.state = JobState::paused;
    view.seconds_left.reset();
  }
  out.authority = authority_view(state, now);
  TRY_OK(add_ring(state, out));
  return out;
}

Result<DriveId> find_drive_named(const ClusterState& state, const std::string& name) {
  std::vector<DriveId> found, given_up;
  for (const auto& drive : state.drives()) {
    const auto id = DriveId::from_raw(drive.id());
    if (!id) continue;
    if (id->to_hex() == name) return *id;
    if (cluster::drive_name(drive) != name && fmt::format("n{}:{}", drive.node(), drive.path()) != name) continue;
    (drive.out() ? given_up : found).push_back(*id);
  }
  if (found.empty()) found = std::move(given_up);
  if (found.size() == 1) return found.front();
  if (found.empty()) return Error(Errc::not_found, fmt::format("there is no drive {}; see: gabion admin drive ls", name));
  return Error(Errc::invalid,
               fmt::format("{} matches {} drives; use the ID that `gabion admin drive ls` shows", name, found.size()));
}

}  // namespace gabion::serve
