#include "server/admin/health/node_health.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <utility>

#include "common/disk/mounts.h"
#include "gateway/data/placement.h"
#include "server/admin/health/voters.h"

namespace gabion::serve {
namespace {

void add_too_few_voters(const ClusterView& view, std::vector<Problem>& problems) {
  const VoterCount voters = count_voters(view);
  std::size_t storing = 0, with_role = 0, eligible = 0;
  for (const NodeView& node : view.nodes) {
    const bool stays = !node.out && !node.draining;
    storing += stays && (node.metadata || node.chunkserver) ? 1 : 0;
    with_role += node.metadata ? 1 : 0;
    eligible += stays && node.metadata ? 1 : 0;
  }
  // A single node has no redundancy to lose, and two nodes with the role are METADATA_TWO_MEMBERS.
  if (!voters.reported || voters.all >= kVotersWanted || (storing < 2 && voters.all < 2) || with_role == 2) return;
  const std::string message = fmt::format("the metadata has {} voter{} instead of {}: the loss of one node can stop the cluster",
                                          voters.all, voters.all == 1 ? "" : "s", kVotersWanted);
  const char* const action = eligible >= kVotersWanted ? "nodes become voters once they are up; see: gabion admin raft status"
                                                       : "add nodes with the metadata role: gabion admin node add";
  problems.push_back({Health::warn, "METADATA_TOO_FEW_VOTERS", message, action, "",
                      eligible >= kVotersWanted ? Ends::by_itself : Ends::by_action});
}

void add_full_metadata_drives(const ClusterView& view, const NodeView& node, std::vector<Problem>& problems) {
  const bool leads = std::any_of(view.groups.begin(), view.groups.end(), [&](const auto& led) { return led.leader == node.id; });
  for (const FullDriveView& drive : node.full_metadata_drives) {
    const char* const action = "free at least 128 MiB on it";
    if (drive.copying) {
      problems.push_back({Health::warn, "METADATA_COPYING", fmt::format("{} is getting its copy of the metadata", drive.name), "",
                          "", Ends::by_itself});
    } else if (drive.suspended) {
      problems.push_back(
          {Health::warn, "METADATA_COPY_SUSPENDED",
           fmt::format("metadata drive {} filled up: {} writes to its other copies only", drive.name, to_string(node.id)),
           action});
    } else {
      const char* const effect = leads ? "new objects are rejected" : "its node cannot lead, and will fall behind";
      problems.push_back({leads ? Health::error : Health::warn, "METADATA_DRIVE_FULL",
                          fmt::format("metadata drive {} is full: {}", drive.name, effect), action});
    }
  }
}

void add_full_drives(const ClusterView& view, std::vector<Problem>& problems) {
  const auto writable = std::count_if(view.drives.begin(), view.drives.end(), [](const DriveView& drive) {
    return drive.up && !drive.full && !drive.draining && !drive.out && !drive.metadata_only;
  });
  const bool has_full_domain = std::ranges::any_of(problems, [](const Problem& found) { return found.code == "DOMAIN_FULL"; });
  const gateway::data::BlockLayout layout({std::max(view.data_shards, 1u), view.parity_shards}, 1, false);
  const bool rejects =
      has_full_domain || std::cmp_less(writable, gateway::data::Targets::drives_needed(layout, view.drives.size()));
  for (const DriveView& drive : view.drives) {
    if (!drive.full || !drive.up || drive.out) continue;
    const char* const effect = rejects ? "too few drives have room, so new data is rejected" : "new data goes to other drives";
    problems.push_back({rejects ? Health::error : Health::warn, "DRIVE_FULL",
                        fmt::format("{} ({}) is full: {}", drive.name, drive.path, effect),
                        "free space on it, add drives or nodes, or delete data", drive.name});
  }
}

}  // namespace

void add_voter_and_space_problems(const ClusterView& view, std::vector<Problem>& problems) {
  add_too_few_voters(view, problems);
  for (const NodeView& node : view.nodes) add_full_metadata_drives(view, node, problems);
  add_full_drives(view, problems);
}

std::vector<TemporaryDrives> temporary_drives(const ClusterView& view) {
  std::map<std::string_view, std::vector<std::string>> names;  // by reason
  for (const DriveView& drive : view.drives) {
    if (!drive.out) names[why_temporary(drive.device)].push_back(drive.name);
  }
  std::vector<TemporaryDrives> out;
  for (const auto& [why, drives] : names) {
    if (!why.empty()) out.push_back({fmt::format("the data of {} is {}", fmt::join(drives, ", "), why), drives});
  }
  return out;
}

}  // namespace gabion::serve
