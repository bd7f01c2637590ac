#include "server/cluster/drive_choices.h"

#include <algorithm>
#include <set>

#include "common/disk/devices.h"
#include "metadata/cluster/layout.h"

namespace gabion::serve {
namespace {

DriveId id_in(const metadata::DriveInfo& info) { return DriveId::from_raw(info.id()).value_or(DriveId{}); }

const FoundDrive* found_among(const std::vector<FoundDrive>& drives, const DriveId& id) {
  const auto found = std::ranges::find(drives, id, &FoundDrive::id);
  return found == drives.end() ? nullptr : &*found;
}

// Higher is better for a further copy: a block device without one, and then free space.
std::pair<bool, std::uint64_t> fitness_for_copy(const FoundDrive& drive, const std::vector<FoundDrive>& drives) {
  const auto has_copy_there = [&](const FoundDrive& other) {
    return other.has_copy && other.is_well && have_common_device(other.device, drive.device);
  };
  return {is_block_storage(drive.device) && std::ranges::none_of(drives, has_copy_there), drive.available};
}

// How many copies of the metadata lie on the same device as an earlier one.
std::size_t copies_sharing_devices(const std::vector<FoundDrive>& drives) {
  std::vector<DeviceLocation> locations;
  for (const FoundDrive& drive : drives) {
    if (drive.has_copy && is_block_storage(drive.device)) locations.push_back({.machine = "own", .device = drive.device});
  }
  const std::vector<std::size_t> groups = device_groups(locations);
  return groups.size() - std::set(groups.begin(), groups.end()).size();
}

}  // namespace

std::vector<DriveId> staying_drives_of(const metadata::ClusterState& state, NodeId node) {
  std::vector<DriveId> ids;
  for (const metadata::DriveInfo& info : state.drives()) {
    if (NodeId{info.node()} == node && !info.draining() && !info.out()) ids.push_back(id_in(info));
  }
  return ids;
}

DriveQuorum drive_quorum_of(const metadata::ClusterState& state, NodeId node) {
  DriveQuorum quorum{staying_drives_of(state, node), state.parity_shards()};
  for (const metadata::DriveInfo& info : state.drives()) {
    if (info.metadata_only()) std::erase(quorum.drives, id_in(info));
  }
  return quorum;
}

StartVerdict judge_start(const metadata::ClusterState& state, NodeId node, const std::vector<FoundDrive>& drives) {
  const std::vector<DriveId> staying = staying_drives_of(state, node);
  const auto is_present = [&](const DriveId& id) { return found_among(drives, id) != nullptr; };
  const auto is_well = [&](const DriveId& id) { return is_present(id) && found_among(drives, id)->is_well; };
  if (std::ranges::all_of(staying, is_well)) return StartVerdict::serve;
  const std::size_t wanted = metadata::cluster::metadata_copies_for(state, node);
  if (state.nodes_size() == 1) {
    // A drive that was exchanged still has a copy, which is as old as the day on which it was taken out.
    const bool may_start =
        wanted == 1 ? std::ranges::any_of(staying, is_present) : drive_quorum_of(state, node).may_start(is_present);
    return may_start ? StartVerdict::serve : StartVerdict::too_few_drives;
  }
  // In a cluster, a node goes on with a single copy and no witness.
  const auto has_copy = [&](const DriveId& id) { return is_well(id) && found_among(drives, id)->has_copy; };
  const bool lacks_a_copy = wanted > 1 && static_cast<std::size_t>(std::ranges::count_if(staying, has_copy)) < wanted;
  return state.nodes_size() > 2 && lacks_a_copy ? StartVerdict::serve_in_doubt : StartVerdict::serve;
}

CopyPlan plan_copies(const metadata::ClusterState& state, NodeId node, const CopyFacts& facts) {
  std::size_t copies = 0;
  bool is_any_sick = false, is_copy_leaving = false;
  const FoundDrive* best = nullptr;
  const FoundDrive* dedicated = nullptr;
  for (const metadata::DriveInfo& info : state.drives()) {
    if (NodeId{info.node()} != node || info.out()) continue;
    const FoundDrive* const drive = found_among(facts.drives, id_in(info));
    is_copy_leaving |= info.draining() && (info.metadata_only() || (drive != nullptr && drive->has_copy));
    if (drive == nullptr || !drive->is_well) {
      is_any_sick = true;
    } else if (drive->has_copy) {
      copies += info.draining() ? 0 : 1;
    } else if (!info.draining() && info.metadata_only()) {
      dedicated = drive;
    } else if (!info.draining() && drive->available > facts.room) {
      if (best == nullptr || fitness_for_copy(*drive, facts.drives) > fitness_for_copy(*best, facts.drives)) best = drive;
    }
  }
  // Replacements that the cluster does not know yet.
  for (const FoundDrive& drive : facts.drives) {
    copies += is_any_sick && drive.is_well && drive.has_copy && metadata::cluster::find_drive(state, drive.id) == nullptr ? 1 : 0;
  }
  std::size_t wanted = metadata::cluster::metadata_copies_for(state, node);
  CopyPlan plan;
  plan.policy.kept = facts.voters > 1 ? 1 : 2;  // with several voters, another node has every acknowledged change too
  // A node that has just grown from one drive keeps accepting objects.
  plan.policy.needed = state.nodes_size() == 1 && wanted > 1 && (is_any_sick || facts.log_replicas > 1) ? 2 : 1;
  plan.policy.has_spare = best != nullptr && wanted > 1;
  // A sick drive may come back with its copy, so it is not replaced. But a last copy gets a second one: what is acknowledged
  // meanwhile must survive the loss of one more drive.
  if (is_any_sick && !is_copy_leaving) wanted = std::min(wanted, plan.policy.kept);
  // Copies on one device count once while another device has none. They stay, as nothing is gained by removing them.
  const bool can_spread = best != nullptr && fitness_for_copy(*best, facts.drives).first;
  if (can_spread && !is_any_sick && !metadata::cluster::has_dedicated_drives(state, node)) {
    copies -= std::min(copies, copies_sharing_devices(facts.drives));
  }
  if (dedicated != nullptr)
    plan.further = dedicated->id;
  else if (copies < wanted && best != nullptr)
    plan.further = best->id;
  return plan;
}

}  // namespace gabion::serve
