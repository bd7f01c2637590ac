#include "server/admin/health/shared_devices.h"

#include <algorithm>
#include <bit>
#include <limits>
#include <map>
#include <set>

#include "common/disk/devices.h"
#include "server/admin/health/redundancy.h"

namespace gabion::serve {
namespace {

using DeviceGroups = std::vector<std::size_t>;  // indexed like ClusterView::drives

DeviceGroups groups_of_drives(const ClusterView& view) {
  std::vector<DeviceLocation> locations;
  locations.reserve(view.drives.size());
  for (const DriveView& drive : view.drives) {
    locations.push_back({.machine = drive.out ? "" : drive.machine, .device = drive.device});
  }
  return device_groups(locations);
}

ring::Ring with_domains(const ring::Ring& source, const std::map<DriveId, NodeId>& domains) {
  std::vector<ring::Drive> drives = source.drives();
  for (ring::Drive& drive : drives) {
    const auto found = domains.find(drive.id);
    drive.domain = {found == domains.end() ? "" : to_string(found->second)};
  }
  return source.with_drives(std::move(drives));
}

// The blocks survive as many devices as they would survive nodes, if each group of devices were a node.
int devices_survived_by_data(const ClusterView& view, const DeviceGroups& groups) {
  ClusterView regrouped;
  regrouped.drives = view.drives;
  regrouped.stored = view.stored;
  std::map<DriveId, NodeId> nodes;
  for (std::size_t i = 0; i < groups.size(); ++i) {
    nodes[view.drives[i].id] = regrouped.drives[i].node = NodeId{static_cast<std::uint32_t>(groups[i] + 1)};
  }
  for (ring::Ring& placed_by : regrouped.stored.rings) placed_by = with_domains(placed_by, nodes);
  return redundancy_of(regrouped).data.nodes;
}

// A voter fails with the last device that holds a copy of its log. Voters on one machine can share devices.
int devices_survived_by_quorum(const ClusterView& view, const DeviceGroups& groups, const RaftGroupView& raft_group) {
  const std::vector<NodeId> voters = working_voters(view, raft_group);
  const auto quorum = std::ranges::count(raft_group.members, RaftRole::voter, &RaftMemberView::role) / 2 + 1;
  std::vector<std::set<std::size_t>> copies(voters.size());
  for (std::size_t i = 0; i < groups.size(); ++i) {
    const DriveView& drive = view.drives[i];
    const auto voter = std::ranges::find(voters, drive.node);
    if (voter != voters.end() && drive.holds_log) copies[static_cast<std::size_t>(voter - voters.begin())].insert(groups[i]);
  }
  int fewest = std::numeric_limits<int>::max();
  for (unsigned failed = 0; failed < 1U << voters.size(); ++failed) {
    if (std::ssize(voters) - std::popcount(failed) >= quorum) continue;
    std::set<std::size_t> lost;
    for (std::size_t i = 0; i < voters.size(); ++i) {
      if ((failed >> i & 1) != 0) lost.insert(copies[i].begin(), copies[i].end());
    }
    fewest = std::min(fewest, static_cast<int>(lost.size()));
  }
  return fewest - 1;
}

}  // namespace

std::vector<SharedDevice> shared_devices(const ClusterView& view) {
  const DeviceGroups groups = groups_of_drives(view);
  std::map<std::size_t, std::vector<const DriveView*>> members;
  for (std::size_t i = 0; i < groups.size(); ++i) members[groups[i]].push_back(&view.drives[i]);
  std::vector<SharedDevice> shared;
  for (const auto& [group, drives] : members) {
    if (drives.size() < 2) continue;
    std::vector<std::string> devices, names;
    for (const DriveView* drive : drives) {
      names.push_back(drive->name);
      for (const std::string_view device : split_devices(drive->device)) devices.emplace_back(device);
    }
    shared.push_back({join_devices(std::move(devices)), std::move(names)});
  }
  return shared;
}

bool shares_device(const ClusterView& view, const DriveView& drive) {
  const auto is_on_same_device = [&drive](const DriveView& other) {
    return other.id != drive.id && !other.out && other.machine == drive.machine && have_common_device(other.device, drive.device);
  };
  return !drive.out && !drive.machine.empty() && std::ranges::any_of(view.drives, is_on_same_device);
}

std::optional<int> devices_survived(const ClusterView& view) {
  const DeviceGroups groups = groups_of_drives(view);
  if (std::set(groups.begin(), groups.end()).size() == groups.size()) return std::nullopt;
  int survived = devices_survived_by_data(view, groups);
  for (const RaftGroupView& raft_group : view.groups) {
    survived = std::min(survived, devices_survived_by_quorum(view, groups, raft_group));
  }
  return std::max(0, survived);
}

}  // namespace gabion::serve
