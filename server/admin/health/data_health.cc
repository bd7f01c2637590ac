#include "server/admin/health/data_health.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "common/text.h"
#include "maintenance/blocks/coding.h"
#include "ring/goals.h"
#include "server/admin/health/job_waits.h"
#include "server/admin/health/redundancy.h"
#include "server/admin/health/rule_health.h"

namespace gabion::serve {
namespace {

constexpr std::size_t kUnreadDrivesNamed = 8;

std::string objects_text(std::uint64_t count) { return count == 1 ? "1 object is" : fmt::format("{} objects are", count); }

bool is_readable_after_index_rebuilds(ClusterView view) {
  for (DriveView& drive : view.drives) drive.up = drive.up || drive.rebuilding_index;
  return std::ranges::all_of(redundancy_of(view).codings, &ring::Tolerance::readable);
}

void unavailable_data_problems(const ClusterView& view, const Redundancy& redundancy, std::vector<Problem>& out) {
  std::vector<std::string> affected;
  for (std::size_t i = 0; i < redundancy.codings.size(); ++i) {
    const CodingView& coding = view.stored.codings[i];
    if (!redundancy.codings[i].readable()) affected.push_back(fmt::format("{} as {}", coding.storage_class, coding_text(coding)));
  }
  if (affected.empty()) return;
  if (is_readable_after_index_rebuilds(view)) {
    out.push_back({Health::error, "DATA_UNAVAILABLE",
                   fmt::format("some objects stored in {} cannot be read until the drives have rebuilt their indexes",
                               fmt::join(affected, ", ")),
                   "wait: the drives return by themselves, and must not be replaced"});
    return;
  }
  std::string action = "start the nodes and drives that are down";
  for (const NodeView& node : view.nodes) {
    if (node.out) action += fmt::format("; if {0} is back: gabion admin node undrain {0}", to_string(node.id));
  }
  for (const DriveView& drive : view.drives) {
    if (drive.replaced)
      action +=
          fmt::format("; if the replaced drive of {} at {} still works, attach it again", to_string(drive.node), drive.path);
  }
  out.push_back({Health::error, "DATA_UNAVAILABLE",
                 fmt::format("too many drives are down or lost for data stored in {}: some objects may be unreadable",
                             fmt::join(affected, ", ")),
                 action + "; find the objects with: gabion admin scrub start"});
}

void lost_object_problems(const ClusterView& view, std::vector<Problem>& out) {
  const StoredView& stored = view.stored;
  std::vector<std::string> parts;
  if (stored.damaged_objects != 0) parts.push_back(objects_text(stored.damaged_objects) + " damaged");
  if (stored.unavailable_objects != 0) parts.push_back(objects_text(stored.unavailable_objects) + " unavailable");
  if (stored.more_lost) parts.emplace_back("a scrub found more unreadable objects than the list holds");
  if (parts.empty()) return;
  std::string action = "list them: gabion admin repair lost";
  if (stored.unavailable_objects != 0) action += "; do not delete unavailable objects, which return with their nodes and drives";
  if (stored.more_lost) action += "; scrub again when they are restored or deleted";
  const HealthCode code = are_objects_only_offline(view) ? HealthCode("DATA_UNAVAILABLE") : "OBJECTS_LOST";
  out.push_back({Health::error, code, fmt::format("{}", fmt::join(parts, "; ")), std::move(action)});
}

Problem underprotection(const ClusterView& view, std::string message) {
  Problem out{Health::warn, "DATA_UNDERPROTECTED", std::move(message), ""};
  const auto job =
      std::find_if(view.jobs.rbegin(), view.jobs.rend(), [](const JobView& j) { return j.kind == JobKind::reencode; });
  if (job != view.jobs.rend() && (job->state == JobState::running || job->state == JobState::paused)) {
    out.action = fmt::format("wait for the re-encoding: gabion admin job watch J-{}", job->id);
    out.ends = Ends::by_itself;
  } else if (job != view.jobs.rend() && (job->state == JobState::cancelled || job->failed_blocks != 0)) {
    out.action = fmt::format("J-{} did not re-encode it; try again with: gabion admin ring rebalance", job->id);
  } else {
    out.ends = Ends::by_itself;
  }
  return out;
}

void underprotection_problems(const ClusterView& view, const Redundancy& redundancy, std::vector<Problem>& out) {
  if (!view.stored.counted) {
    out.push_back({Health::warn, "REDUNDANCY_UNKNOWN",
                   "the stored data is being counted: some may be less protected than its storage class", "", "",
                   Ends::by_itself});
  }
  for (std::size_t i = 0; i < redundancy.codings.size(); ++i) {
    const CodingView& coding = view.stored.codings[i];
    if (!coding.underprotected) continue;
    out.push_back(underprotection(view, fmt::format("{} of {} ({}) is still stored as {} and {}", format_size(coding.bytes),
                                                    coding.storage_class, erasure::to_string(coding.wanted), coding_text(coding),
                                                    tolerance_text(redundancy.codings[i], view.stored.levels))));
  }
}

void waiting_job_problems(const ClusterView& view, std::vector<Problem>& out) {
  for (const JobView& job : view.jobs) {
    const std::vector<std::string> names = drives_without_room(view, job);
    if (names.empty()) continue;
    out.push_back({Health::warn, "REBUILD_WAITING",
                   fmt::format("J-{} waits for room on {}, and leaves the rest to uploads", job.id, fmt::join(names, ", ")),
                   job.kind == JobKind::reencode
                       ? "it continues as its old blocks are freed; if this stays for hours, add drives or delete data"
                       : "bring back or replace what is down, add drives, or delete data",
                   "", job.kind == JobKind::reencode ? Ends::by_itself : Ends::by_action});
  }
}

// Copies are left out: they lie within the row of their code, and survive whatever it does.
void spread_problems(const ClusterView& view, std::vector<Problem>& out) {
  if (view.stored.rings.empty()) return;
  const ring::Ring& current = view.stored.rings.front();
  for (const CodingView& coding : view.stored.codings) {
    const ring::Spread spread = gateway::data::Coding{coding.profile}.spread();
    if (coding.copies || coding.underprotected) continue;
    const ring::Tolerance now = ring::FailureModel(current).of_all_partitions(spread);
    const ring::Tolerance best = ring::achievable(current, spread, view.stored.levels.rule);
    if (now == best) continue;
    out.push_back({Health::warn, "DATA_POORLY_SPREAD",
                   fmt::format("{} as {} {}; spread well over these nodes, it {}", coding.storage_class, coding_text(coding),
                               tolerance_text(now, view.stored.levels), tolerance_text(best, view.stored.levels)),
                   "move it: gabion admin ring rebalance"});
  }
}

// Until a rebalance ends, data may still lie where an older ring put it.
void older_ring_problems(const ClusterView& view, std::vector<Problem>& out) {
  const auto job = std::ranges::find(view.jobs.rbegin(), view.jobs.rend(), JobKind::rebalance, &JobView::kind);
  if (job == view.jobs.rend() || job->state != JobState::running || view.stored.rings.size() < 2) return;
  const std::string action = fmt::format("wait for it: gabion admin job watch J-{}", job->id);
  const ring::Ring& oldest = view.stored.rings.back();
  for (const DriveView& drive : view.drives) {
    const auto had_places = [&](const ring::Drive& each) { return each.id == drive.id && each.weight > 0; };
    if (!drive.replaced || std::ranges::none_of(oldest.drives(), had_places)) continue;
    const std::string subject = fmt::format("the replaced drive of {} at {}", to_string(drive.node), drive.path);
    out.push_back({Health::warn, "DRIVE_INCOMPLETE", fmt::format("the shards of {} are being rebuilt", subject), action, subject,
                   Ends::by_itself});
  }
  for (const CodingView& coding : view.stored.codings) {
    const ring::Spread spread = gateway::data::Coding{coding.profile}.spread();
    if (coding.copies || coding.underprotected || coding.bytes == 0 || spread.width > oldest.width()) continue;
    const ring::Tolerance was = ring::FailureModel(oldest).of_all_partitions(spread);
    const ring::Tolerance is = ring::FailureModel(view.stored.rings.front()).of_all_partitions(spread);
    if (!is.improves_on(was, view.stored.levels.rule)) continue;
    out.push_back({Health::warn, "DATA_POORLY_SPREAD",
                   fmt::format("{} as {} is being spread over more nodes; until then it {}", coding.storage_class,
                               coding_text(coding), tolerance_text(was, view.stored.levels)),
                   action, "", Ends::by_itself});
  }
}

// A node that started with one drive keeps the metadata there, however many drives protect the blocks by now.
void metadata_copy_problems(const ClusterView& view, const Redundancy& redundancy, std::vector<Problem>& out) {
  if (view.nodes.size() != 1 || view.nodes.front().metadata_copies != 1 || redundancy.data.drives < 1) return;
  out.push_back({Health::warn, "METADATA_ONE_COPY", "the metadata is on one drive only: losing that drive loses every object",
                 "if METADATA_COPY_FAILED is reported too, follow its advice; otherwise "
                 "the node copies it by itself to another drive that is up and has room",
                 "", Ends::by_itself});
}

}  // namespace

bool are_objects_only_offline(const ClusterView& view) {
  const auto has_failed = [&](const DriveView& drive) {
    const auto node = std::ranges::find(view.nodes, drive.node, &NodeView::id);
    return node != view.nodes.end() && node->up && !node->out && !drive.replaced && (drive.out || !drive.up);
  };
  return view.stored.unavailable_objects != 0 && view.stored.damaged_objects == 0 &&
         std::ranges::none_of(view.drives, has_failed);
}

void data_problems(const ClusterView& view, std::vector<Problem>& out) {
  const Redundancy redundancy = redundancy_of(view);
  unavailable_data_problems(view, redundancy, out);
  lost_object_problems(view, out);
  underprotection_problems(view, redundancy, out);
  waiting_job_problems(view, out);
  spread_problems(view, out);
  rule_problems(view, out);
  older_ring_problems(view, out);
  metadata_copy_problems(view, redundancy, out);
}

std::string findings_text(const ScrubView& findings) {
  std::vector<std::string> parts = findings.metadata_problems;
  if (findings.bad_shards != 0) parts.push_back(fmt::format("{} shards were bad or missing", findings.bad_shards));
  if (findings.unread_shards != 0) {
    const std::span<const std::string> drives = findings.unread_drives;
    const std::size_t named = std::min(drives.size(), kUnreadDrivesNamed);
    parts.push_back(fmt::format("{} shards on {}{} could not be read", findings.unread_shards,
                                fmt::join(drives.first(named), ", "),
                                named == drives.size() ? "" : fmt::format(" and {} more drives", drives.size() - named)));
  }
  if (findings.failed_listings != 0) {
    parts.push_back(fmt::format("{} scans ended early at damaged metadata (see the logs)", findings.failed_listings));
  }
  if (findings.lost_objects != 0) parts.push_back(objects_text(findings.lost_objects) + " unreadable (gabion admin repair lost)");
  return fmt::format("{}", fmt::join(parts, "; "));
}

}  // namespace gabion::serve
