#include "server/admin/health/redundancy.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <numeric>

#include "maintenance/blocks/coding.h"
#include "server/admin/health/shared_devices.h"

namespace gabion::serve {
namespace {

const ring::Tolerance kUnlimitedTolerance = ring::Tolerance::unlimited();

std::string counted_noun(int count, std::string_view noun) { return fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s"); }

std::string why_redundancy_unknown(const ClusterView& view) {
  if (!view.stored.counted) return "the stored data is being counted";
  for (const DriveView& drive : view.drives) {
    if (!drive.out && drive.up && !drive.known()) return fmt::format("{} has not reported its drives yet", to_string(drive.node));
    if (!drive.out && drive.up && drive.incomplete) return fmt::format("{} is being checked for missing shards", drive.name);
  }
  return view.stored.repairs_known ? "" : "not all pending repairs could be examined";
}

// One entry for each of these nodes.
ring::Domains domains_of(const ClusterView& view, const std::vector<NodeId>& nodes) {
  std::vector<ring::Drive> entries(nodes.size());
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    const auto node = std::ranges::find(view.nodes, nodes[i], &NodeView::id);
    if (node != view.nodes.end()) entries[i].domain = node->domain;
    entries[i].domain.resize(view.stored.levels.words.size());
    entries[i].domain.push_back(to_string(nodes[i]));
  }
  return ring::Domains(entries);
}

ring::Tolerance tolerance_of_holders(const ClusterView& view, const PendingRepair& repair, const std::map<DriveId, NodeId>& up) {
  std::vector<DriveId> drives;
  std::vector<NodeId> nodes;
  std::vector<ring::DriveIndex> holders;
  for (const DriveId& drive : repair.holders) {
    if (!up.contains(drive)) continue;
    drives.push_back(drive);
    nodes.push_back(up.at(drive));
    holders.push_back(static_cast<ring::DriveIndex>(std::ranges::find(drives, drive) - drives.begin()));
  }
  return domains_of(view, nodes).survived(holders, repair.needed);
}

ring::Tolerance tolerance_of_votes(const ClusterView& view, const std::vector<NodeId>& counted, std::size_t voters) {
  std::vector<ring::DriveIndex> holders(counted.size());
  std::iota(holders.begin(), holders.end(), 0);
  return domains_of(view, counted).survived(holders, static_cast<unsigned>(voters / 2 + 1));
}

// A rebalance copies all shards of a block before it removes any, so each block is complete by at least one of the rings.
Redundancy data_redundancy(const ClusterView& view, std::span<const NodeId> also_down) {
  std::map<DriveId, NodeId> up;
  for (const DriveView& drive : view.drives) {
    if (drive.up && !drive.out && std::find(also_down.begin(), also_down.end(), drive.node) == also_down.end())
      up.emplace(drive.id, drive.node);
  }
  Redundancy out;
  out.unknown = why_redundancy_unknown(view);
  out.data = kUnlimitedTolerance;
  out.codings.assign(view.stored.codings.size(), kUnlimitedTolerance);
  const std::vector<PendingRepair>& repairs = view.stored.repairs;
  out.repairs.assign(repairs.size(), kUnlimitedTolerance);
  for (const ring::Ring& placed_by : view.stored.rings) {
    std::vector<bool> down;
    for (const ring::Drive& drive : placed_by.drives()) down.push_back(!up.contains(drive.id));
    const ring::FailureModel model(placed_by, std::move(down));
    for (std::size_t i = 0; i < out.codings.size(); ++i) {
      const CodingView& coding = view.stored.codings[i];
      const ring::Spread spread = gateway::data::Coding{coding.profile, coding.copies}.spread();
      // Blocks are never written by a ring that is narrower than their profile.
      if (coding.profile.total() > placed_by.width() && &placed_by != &view.stored.rings.front()) continue;
      out.codings[i] = ring::weakest(out.codings[i], model.of_all_partitions(spread));
      out.data = ring::weakest(out.data, out.codings[i]);
      // A repair does not name the profile of its block, so it counts against each.
      for (std::size_t r = 0; r < repairs.size(); ++r) {
        const std::uint32_t partition = placed_by.partition_of(repairs[r].block);
        out.repairs[r] = ring::weakest(out.repairs[r], model.of_partition(partition, spread, repairs[r].shards));
      }
    }
  }
  for (std::size_t r = 0; r < repairs.size(); ++r) {
    if (repairs[r].needed != 0) out.repairs[r] = tolerance_of_holders(view, repairs[r], up);
    out.data = ring::weakest(out.data, out.repairs[r]);
  }
  if (out.data == kUnlimitedTolerance) out.unknown = "the cluster has no ring yet";
  return out;
}

// A voter fails with the last drive that holds a copy of its log.
ring::Tolerance quorum_tolerance(const ClusterView& view, const RaftGroupView& group) {
  const auto voters = static_cast<int>(std::ranges::count(group.members, RaftRole::voter, &RaftMemberView::role));
  const std::vector<NodeId> working = working_voters(view, group);
  std::vector<int> copies;  // of those
  copies.reserve(working.size());
  for (const NodeId node : working) {
    copies.push_back(std::max(1, static_cast<int>(std::ranges::find(view.nodes, node, &NodeView::id)->metadata_copies)));
  }
  if (group.lost) return {-1, -1};
  const int spare = static_cast<int>(copies.size()) - (voters / 2 + 1);
  if (spare < 0) return {0, 0};  // its members are not known
  std::sort(copies.begin(), copies.end());
  ring::Tolerance out = tolerance_of_votes(view, working, static_cast<std::size_t>(voters));
  out.drives = std::accumulate(copies.begin(), copies.begin() + spare + 1, 0) - 1;
  return out;
}

bool all_codings_readable(const Redundancy& redundancy) {
  return std::all_of(redundancy.codings.begin(), redundancy.codings.end(), [](ring::Tolerance t) { return t.readable(); });
}

// `smallest` is the noun for Tolerance::drives.
std::string listed_failures(const ring::Tolerance& tolerance, const Levels& levels, const std::string& smallest) {
  std::vector<std::string> parts;
  for (auto height = static_cast<ring::Height>(ring::kDomainHeight + levels.words.size()); height-- > 0;) {
    const int count = tolerance.at(height);
    if (count <= 0 || count == kUnlimitedTolerance.drives) continue;
    parts.push_back(counted_noun(count, height == ring::kDriveHeight ? smallest : levels.noun(height)));
  }
  if (parts.size() < 2) return parts.empty() ? "no failure" : parts.front();
  return fmt::format("{} or {}", fmt::join(parts.begin(), parts.end() - 1, ", "), parts.back());
}

std::string failures_and_shortfall(const ring::Tolerance& tolerance, const Levels& levels, const std::string& smallest) {
  const ring::Height wanted = tolerance.nodes == 0 ? ring::kNodeHeight : levels.rule;
  return listed_failures(tolerance, levels, smallest) +
         (tolerance.meets(wanted) ? "" : ", but not the loss of a " + levels.noun(wanted));
}

}  // namespace

Readable readable_without(const ClusterView& view, std::span<const NodeId> nodes) {
  const Redundancy left = data_redundancy(view, nodes);
  if (!left.data.readable()) return Readable::no;
  return left.unknown.empty() ? Readable::yes : Readable::unknown;
}

std::vector<std::size_t> doubtful_repairs(const ClusterView& view) {
  std::vector<std::size_t> out;
  if (view.stored.repairs.empty()) return out;
  const Redundancy now = data_redundancy(view, {});
  if (!all_codings_readable(now)) return out;
  for (std::size_t r = 0; r < now.repairs.size(); ++r) {
    if (!now.repairs[r].readable()) out.push_back(r);
  }
  return out;
}

Redundancy redundancy_of(const ClusterView& view) {
  Redundancy out = data_redundancy(view, {});
  out.metadata = kUnlimitedTolerance;
  for (const RaftGroupView& group : view.groups) out.metadata = ring::weakest(out.metadata, quorum_tolerance(view, group));
  return out;
}

bool nothing_unreadable(const Redundancy& redundancy) {
  const bool repairs_allow = !redundancy.unknown.empty() || redundancy.data.readable();
  return all_codings_readable(redundancy) && redundancy.metadata.readable() && repairs_allow;
}

std::vector<NodeId> working_voters(const ClusterView& view, const RaftGroupView& group) {
  std::vector<NodeId> working;
  for (const RaftMemberView& member : group.members) {
    if (member.role != RaftRole::voter || member.matched == 0) continue;
    const auto node = std::ranges::find(view.nodes, member.node, &NodeView::id);
    if (node != view.nodes.end() && node->up && !node->lacks_sound_copy) working.push_back(member.node);
  }
  return working;
}

ring::Tolerance voters_tolerance(const ClusterView& view, const RaftGroupView& group) {
  std::vector<NodeId> voters;
  for (const RaftMemberView& member : group.members) {
    if (member.role == RaftRole::voter) voters.push_back(member.node);
  }
  return tolerance_of_votes(view, voters, voters.size());
}

std::string failures_text(const ring::Tolerance& tolerance, const Levels& levels) {
  return listed_failures(tolerance, levels, "drive");
}

std::string tolerance_text(const ring::Tolerance& tolerance, const Levels& levels) {
  if (!tolerance.readable()) return "may be unreadable now";
  if (tolerance.drives == 0) return "may not survive the loss of 1 drive";
  return "survives " + failures_and_shortfall(tolerance, levels, "drive");
}

std::string coding_text(const CodingView& coding) {
  if (!coding.copies) return erasure::to_string(coding.profile);
  return coding.profile.parity == 0 ? "1 copy" : fmt::format("{} copies", coding.profile.parity + 1);
}

std::string redundancy_text(const ClusterView& view, const Redundancy& redundancy) {
  if (!all_codings_readable(redundancy) || !redundancy.metadata.readable()) return "some objects may be unreadable now";
  if (!redundancy.unknown.empty()) return "not known: " + redundancy.unknown;
  if (!redundancy.data.readable()) return "some objects may be unreadable until their blocks are repaired";
  const ring::Tolerance overall = redundancy.overall();
  const bool any_lost = view.stored.unavailable_objects + view.stored.damaged_objects != 0 || view.stored.more_lost;
  const std::string_view subject = overall.drives == 0 ? "some objects"
                                   : any_lost          ? "every object that is not lost"
                                                       : "every object";
  const bool is_of_data = overall == redundancy.data || !redundancy.data.meets(view.stored.levels.rule);
  const std::string_view limit = is_of_data ? "" : " (limited by the metadata)";
  const Levels& levels = view.stored.levels;
  ring::Tolerance by_device = overall;
  by_device.drives = devices_survived(view).value_or(overall.drives);
  if (by_device.drives >= overall.drives) return fmt::format("{} {}{}", subject, tolerance_text(overall, levels), limit);
  if (by_device.drives == 0) {
    return fmt::format("some objects may not survive the loss of 1 device; on separate devices, {} would survive {}{}", subject,
                       failures_and_shortfall(overall, levels, "drive"), limit);
  }
  return fmt::format("{} survives {}; drives on one device fail together", subject,
                     failures_and_shortfall(by_device, levels, "device"));
}

}  // namespace gabion::serve
