#include "server/admin/health/node_report.h"

#include <algorithm>
#include <map>

#include "common/bytes.h"
#include "metadata/cluster/controller.h"
#include "server/admin/health/certificate_health.h"

namespace gabion::serve {
namespace {

constexpr std::uint64_t kDriveFullBelow = 8 * MiB;  // beyond the drive's reserve: the largest shard may not fit

using FileSystem = std::pair<std::string, std::uint64_t>;  // the machine, and its number there

std::map<FileSystem, std::uint64_t> drives_by_file_system(const std::vector<metadata::cluster::NodeStatus>& nodes) {
  std::map<FileSystem, std::uint64_t> counts;
  for (const metadata::cluster::NodeStatus& node : nodes) {
    for (const auto& drive : node.last.drives()) {
      const bool counted = node.drives.contains(DriveId::from_raw(drive.id()).value_or(DriveId{}));
      if (counted && !drive.machine().empty() && drive.total_bytes() != 0) ++counts[{drive.machine(), drive.file_system()}];
    }
  }
  return counts;
}

DriveReport drive_report(const metadata::cluster::DriveReport& heard, const std::map<FileSystem, std::uint64_t>& sharing) {
  const auto shared = sharing.find({heard.machine(), heard.file_system()});
  const std::uint64_t drives = shared == sharing.end() ? 1 : shared->second;
  DriveReport out;
  out.id = DriveId::from_raw(heard.id()).value_or(DriveId{});
  out.up = !heard.failed();
  out.reason = heard.reason();
  out.capacity = heard.total_bytes() / drives;
  out.size = heard.total_bytes();
  out.used = heard.shard_bytes();
  out.available = heard.available_bytes() / drives;
  out.full = out.up && heard.total_bytes() != 0 && heard.available_bytes() < kDriveFullBelow;
  out.device = heard.device();
  out.machine = heard.machine();
  out.shards = heard.shards();
  out.reclaimable = heard.garbage_bytes();
  out.metadata = heard.metadata_bytes();
  if (heard.has_holds_log()) out.holds_log = heard.holds_log();
  out.incomplete = heard.incomplete();
  out.rebuilding_index = heard.rebuilding_index();
  out.percent_done = heard.percent_done();
  out.garbage_since = heard.garbage_since_us();
  out.erase_by = heard.erase_by_us();
  return out;
}

JobReport job_report(const metadata::cluster::JobReport& heard) {
  JobReport out;
  out.job = heard.job();
  out.blocks_done = heard.blocks_done();
  // What was counted at the start may be less than there was.
  out.blocks_total = heard.finished() ? heard.blocks_done() : heard.blocks_total();
  out.bytes_moved = heard.bytes_moved();
  out.failed_blocks = heard.failed_blocks();
  out.waits_for_drives = heard.waits_for_drives();
  if (heard.has_seconds_left()) out.seconds_left = heard.seconds_left();
  return out;
}

RaftRole role_of(metadata::cluster::GroupReport::Role role) {
  switch (role) {
    case metadata::cluster::GroupReport::STANDBY: return RaftRole::standby;
    case metadata::cluster::GroupReport::SPARE: return RaftRole::spare;
    default: return RaftRole::voter;
  }
}

RaftGroupView group_view(NodeId leader, const metadata::cluster::GroupReport& heard) {
  RaftGroupView out;
  out.group = heard.group();
  out.leader = leader;
  out.term = heard.term();
  out.last_index = heard.last_index();
  out.committed = heard.committed();
  out.applied = heard.applied();
  for (const auto& member : heard.members()) {
    out.members.push_back({NodeId{member.node()}, role_of(member.role()), member.matched()});
  }
  return out;
}

}  // namespace

std::vector<NodeReport> reports_of(const std::vector<metadata::cluster::NodeStatus>& nodes) {
  const Duration down_after = metadata::cluster::ControllerOptions().down_after;
  const auto sharing = drives_by_file_system(nodes);
  std::vector<NodeReport> out;
  for (const metadata::cluster::NodeStatus& status : nodes) {
    NodeReport report;
    report.node = status.node;
    // A new leader has not heard anybody at first and takes nobody for down before the time for that.
    const bool unheard = status.last.ByteSizeLong() == 0 && status.down_for < down_after && !status.link_fault.is_blamed;
    report.up = status.up || unheard;
    report.heard = !unheard && !status.is_fault_pending;
    report.link_fault = status.link_fault;
    report.is_doubted = status.is_doubted;
    report.oldest_write_ring = status.last.oldest_write_ring();
    const Duration down = report.up ? Duration::zero() : std::max(Duration::zero(), status.down_for);
    report.down_seconds = static_cast<std::uint64_t>(down / std::chrono::seconds(1));
    report.audit_failing = status.last.audit_failing();
    report.audit_lost = status.last.audit_lost();
    report.vault_failing = status.last.vault_failing();
    report.key_missing = status.last.key_missing();
    if (status.last.has_exposure()) report.exposure = status.last.exposure();
    for (const auto& fault : status.last.certificate_faults()) {
      report.certificate_problems.push_back(certificate_problem(status.node, fault));
    }
    report.metadata_copies = status.last.metadata_copies();
    report.metadata_failed = status.last.metadata_failed();
    report.lacks_sound_copy = metadata::cluster::lacks_sound_copy(status.last);
    for (const std::string& path : status.last.unused_metadata_drives()) report.unused_metadata_drives.push_back(path);
    report.foreign_rows = status.last.foreign_rows();
    report.clock_ahead = status.last.clock_ahead_us();
    for (const auto& drive : status.last.drives()) report.drives.push_back(drive_report(drive, sharing));
    for (const auto& drive : status.last.full_metadata_drives()) {
      if (!drive.sick()) report.full_metadata_drives.push_back({drive.name(), drive.suspended(), drive.copying()});
    }
    report.slow_drives.assign(status.last.slow_drives().begin(), status.last.slow_drives().end());
    for (const auto& copy : status.last.failed_copies()) report.failed_copies.push_back({copy.name(), copy.error()});
    report.slow_sync_ms = status.last.slow_sync_ms();
    report.lag_ms = status.last.lag_ms();
    report.silent_for = status.silent_for;
    for (const auto& group : status.last.groups()) report.groups.push_back(group_view(status.node, group));
    for (const auto& job : status.last.jobs()) report.jobs.push_back(job_report(job));
    out.push_back(std::move(report));
  }
  return out;
}

std::optional<WallMicros> oldest_garbage(const metadata::ClusterState& state, const std::vector<NodeReport>& reports) {
  std::map<std::string, WallMicros> told;
  for (const NodeReport& report : reports) {
    for (const DriveReport& drive : report.drives) {
      if (report.up && drive.up && drive.capacity != 0) told.emplace(drive.id.raw(), drive.garbage_since);
    }
  }
  WallMicros oldest = 0;
  for (const metadata::DriveInfo& drive : state.drives()) {
    if (drive.out()) continue;  // what it has is beyond the cluster's reach
    const auto found = told.find(drive.id());
    if (found == told.end()) return std::nullopt;
    if (found->second != 0 && (oldest == 0 || found->second < oldest)) oldest = found->second;
  }
  return oldest;
}

}  // namespace gabion::serve
