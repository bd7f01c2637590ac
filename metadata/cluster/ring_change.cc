#include "metadata/cluster/ring_change.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <numeric>

#include "common/disk/devices.h"
#include "metadata/cluster/automatic_code.h"
#include "metadata/cluster/classes.h"
#include "metadata/cluster/jobs.h"
#include "metadata/cluster/narrowing.h"
#include "metadata/cluster/survival.h"
#include "ring/goals.h"

namespace gabion::metadata::cluster {
namespace {

constexpr std::size_t kPlacesPerDrive = 64;
constexpr std::size_t kStateBytesMax = std::size_t{3} << 20;  // it must fit into one command
constexpr std::size_t kRingPlacesMax = std::size_t{24} << kGrownPartitionBitsMax;  // so that three rings fit into the state

std::size_t count_in_use(const ClusterState& state) {
  return static_cast<std::size_t>(
      std::count_if(state.drives().begin(), state.drives().end(), [&](const DriveInfo& d) { return in_use(state, d); }));
}

Error too_few_drives(const ClusterState& state, std::size_t left) {
  const erasure::Profile profile = profile_of(state);
  const std::string_view how = state.automatic_class() ? "" : ", as configured,";
  const std::string_view other = state.automatic_class() ? "" : ", or run: gabion admin class set STANDARD auto";
  return {Errc::denied, fmt::format("storage class {}{} has blocks on {} different drives each, so that many must accept data: "
                                    "{} would be left. Add drives first{}",
                                    erasure::to_string(profile), how, profile.total(), left, other)};
}

Error ring_too_wide(unsigned width, std::size_t left) {
  return {Errc::denied, fmt::format("blocks that were stored earlier may be on {} different drives each, and {} would be left. "
                                    "Add drives first, or use drain, which re-encodes them", width, left)};
}

// What is known before the new ring.
Plan plan_for(const ClusterState& before, const ClusterState& state, const ring::Ring& old, std::string summary) {
  Plan plan;
  plan.summary = std::move(summary);
  plan.profile_before = profile_of(before);
  plan.profile_after = profile_of(state);
  plan.drives_before = count_in_use(before);
  plan.drives_after = count_in_use(state);
  const ring::Ring standard = old.for_width(plan.profile_before.total());
  plan.before = plan.after = ring::quality(standard);
  plan.places = standard.table().size();
  return plan;
}

bool tables_fit(const ring::Widths& widths, unsigned bits) {
  return widths.size() == 1 || std::accumulate(widths.begin(), widths.end(), std::size_t{0}) << bits <= kRingPlacesMax;
}

ring::Widths stored_widths(const Facts& facts) {
  ring::Widths widths;
  if (!facts.stored_codes) return widths;
  for (const erasure::Profile code : *facts.stored_codes) widths.insert(code.total());
  return widths;
}

// Each code keeps what it survives on the old ring, and a new code of STANDARD what the former one did. To survive more devices
// can cost room, so the rebuild after a loss does not attempt it.
ring::Goals goals_for(const ClusterState& before, const ClusterState& state, const ring::Ring& old, const Facts& facts,
                      Rebuild rebuild) {
  const ring::FailureModel model(old);
  ring::Goals goals{rule_of(state), {}, ring_devices(state)};
  const bool may_gain = rebuild != Rebuild::on_change || count_in_use(state) > count_in_use(before);
  const auto add = [&](erasure::Profile code, erasure::Profile former) {
    const bool was_placed = former.total() != 0 && former.total() <= old.width();
    goals.codes.push_back({spread_of(code), was_placed ? model.of_all_partitions(spread_of(former)) : ring::Tolerance()});
    if (goals.devices.empty()) return;
    goals.codes.back().devices =
        was_placed && !may_gain ? ring::devices_survived(old, goals.devices, spread_of(former)) : static_cast<int>(code.parity);
  };
  if (state.automatic_class() && profile_of(state) != profile_of(before)) add(profile_of(state), profile_of(before));
  for (const erasure::Profile code : codes_in_use(state, old, facts)) add(code, code);
  return goals;
}

// The widths that get a table in a ring whose rows have up to `widest` drives. Data may exist for each table of the old ring,
// unless the census says otherwise. A wrong census loses nothing, as a rebalance moves the blocks of a table that is dropped.
ring::Widths widths_for(const ClusterState& state, const ring::Ring& old, unsigned widest, const Facts& facts, Rebuild rebuild) {
  if (widest == 0) return {};
  ring::Widths widths{widest};
  const auto add = [&](unsigned width) {
    if (width > widest || !widths.insert(width).second) return;
    if (!tables_fit(widths, std::max(kPartitionBits, old.partition_bits()))) widths.erase(width);
  };
  add(profile_of(state).total());
  std::ranges::for_each(stored_widths(facts), add);
  if (rebuild != Rebuild::always || !facts.stored_codes) std::ranges::for_each(old.widths(), add);
  for (const auto& [name, profile] : classes_of(state)) add(profile.total());
  return widths;
}

// A drive's share is exact to one place, so partitions are split before a drive has fewer than kPlacesPerDrive on average.
Result<unsigned> partition_bits_for(const ClusterState& state, const ring::Ring& old, const ring::Widths& widths,
                                    const Facts& facts) {
  unsigned bits = old.width() == 0 ? kPartitionBits : old.partition_bits();
  const std::size_t places = count_in_use(state) * kPlacesPerDrive, width = profile_of(state).total();
  const auto is_too_coarse = [&] { return (width << bits) < places || (1u << bits) < facts.partitions; };
  while (bits < kGrownPartitionBitsMax && is_too_coarse() && tables_fit(widths, bits + 1)) ++bits;
  if ((1u << bits) >= facts.partitions) return bits;
  return Error(Errc::denied, fmt::format("with codes of {} different widths in use, the ring can have at most {} partitions",
                                         widths.size(), 1u << bits));
}

void add_movement(Plan& plan, const ring::Ring& old, const ring::Ring& fresh, const Facts& facts) {
  const ring::Ring standard = fresh.for_width(plan.profile_after.total());
  plan.after = ring::quality(standard);
  plan.movement = ring::movement(old, standard);
  plan.places = standard.table().size();
  plan.bytes_to_move = share_of(facts.stored_bytes, plan.movement.moved, plan.places);
  for (const unsigned width : stored_widths(facts)) {
    if (width == standard.width() || plan.movement.moved != 0) continue;
    const ring::Ring other = fresh.for_width(width);
    const std::uint64_t bytes = share_of(facts.stored_bytes, ring::movement(old, other).moved, other.table().size());
    plan.bytes_to_move = std::max(plan.bytes_to_move, bytes);
  }
}

// Where places move, the old ring is kept and a job carries them over.
Result<Change> with_width(const ClusterState& before, ClusterState state, Plan plan, unsigned width, const Facts& facts,
                          Rebuild rebuild) {
  TRY(const ring::Ring old, current_ring(before));
  TRY(const auto drives, ring_drives(state));
  const ring::Widths widths = widths_for(state, old, width, facts, rebuild);
  TRY(const unsigned bits, partition_bits_for(state, old, widths, facts));
  const bool grows = old.width() != 0 && bits != old.partition_bits();
  if (rebuild == Rebuild::on_change && old.widths() == widths && old.drives() == drives && !grows &&
      rule_of(state) == rule_of(before)) {
    return Change{std::move(state), std::move(plan)};
  }
  TRY(const ring::Ring fresh, ring::build_tables(old, drives, widths, bits, goals_for(before, state, old, facts, rebuild)));
  plan.ring_changes = fresh != old.at_epoch(fresh.epoch());
  if (grows) plan.summary += fmt::format(", with {} partitions", fresh.partitions());
  add_movement(plan, old, fresh, facts);
  if (plan.ring_changes) {
    state.set_ring(fresh.encode());
    state.set_ring_epoch(fresh.epoch());
  }
  // A new table keeps the old ring too: that fences off the uploads that began with the classes as they were.
  const bool has_new_table = width > old.width() || (widths.size() > 1 && !std::ranges::includes(old.widths(), widths));
  const bool moves = old.width() != 0 && (has_new_table || !ring::same_drives(old, fresh));
  if (moves) TRY_OK(keep_ring(state, before.ring()));
  if (moves || rebuild == Rebuild::always) plan.job = start_job(state, JOB_REBALANCE, plan.summary, facts);
  return Change{std::move(state), std::move(plan)};
}

}  // namespace

erasure::Profile profile_of(const ClusterState& state) { return {state.data_shards(), state.parity_shards()}; }

void set_profile(ClusterState& state, erasure::Profile profile) {
  state.set_data_shards(profile.data);
  state.set_parity_shards(profile.parity);
}

std::vector<erasure::Profile> codes_in_use(const ClusterState& state, const ring::Ring& ring, const Facts& facts) {
  std::vector<erasure::Profile> codes{profile_of(state)};
  const auto add = [&](erasure::Profile code) {
    if (std::ranges::count(codes, code) == 0) codes.push_back(code);
  };
  if (facts.stored_codes) std::ranges::for_each(*facts.stored_codes, add);
  for (const auto& [name, code] : classes_of(state)) add(code);
  if (facts.stored_codes) return codes;
  for (const erasure::Profile code : erasure::kUsualProfiles) {
    if (ring.widths().contains(code.total())) add(code);
  }
  for (const unsigned width : ring.widths()) {
    const auto parity = static_cast<unsigned>(width / kDomainsForQuorum);
    if (parity != 0 && std::ranges::count(codes, width, &erasure::Profile::total) == 0) add({width - parity, parity});
  }
  return codes;
}

Result<ring::Ring> current_ring(const ClusterState& state) {
  if (state.ring().empty()) return ring::Ring();
  return ring::Ring::decode(state.ring());
}

Result<void> check_partitions(const ClusterState& state, std::uint32_t partitions) {
  TRY(const ring::Ring now, current_ring(state));
  const std::uint32_t most = 1u << kGrownPartitionBitsMax;
  if (!std::has_single_bit(partitions) || partitions < now.partitions() || partitions > most) {
    return Error(Errc::invalid, fmt::format("the number of partitions must be a power of two from {}, which the ring has, to {}",
                                            now.partitions(), most));
  }
  return {};
}

Result<std::vector<ring::Drive>> ring_drives(const ClusterState& state) {
  std::vector<ring::Drive> out;
  for (const DriveInfo& drive : state.drives()) {
    const auto id = DriveId::from_raw(drive.id());
    if (!id) return Error(Errc::corrupt, "the cluster's state has a drive without an id");
    const NodeInfo* const node = find_node(state, NodeId{drive.node()});
    if (node == nullptr) return Error(Errc::corrupt, fmt::format("drive {} belongs to no node", drive_name(drive)));
    if (drive.out() || node->out() || drive.metadata_only()) continue;
    ring::Drive entry;
    entry.id = *id;
    entry.weight = drive.draining() || node->draining() ? 0 : drive.weight();
    entry.domain = path_of(state, *node);
    out.push_back(std::move(entry));
  }
  std::sort(out.begin(), out.end(), [](const ring::Drive& a, const ring::Drive& b) { return a.id < b.id; });
  return out;
}

ring::Devices ring_devices(const ClusterState& state) {
  if (ring::kDomainHeight + levels_of(state).words.size() == ring::kHeightsMax) return {};  // no level is left for them
  std::vector<const DriveInfo*> drives;
  std::vector<DeviceLocation> locations;
  for (const DriveInfo& drive : state.drives()) {
    if (drive.metadata_only() || drive.device().empty()) continue;
    drives.push_back(&drive);
    locations.push_back({.machine = std::to_string(drive.node()), .device = drive.device()});
  }
  const std::vector<std::size_t> groups = device_groups(locations);
  ring::Devices devices;
  std::map<std::uint32_t, std::size_t> device_counts;  // by node
  std::set<std::uint32_t> sharing;
  for (std::size_t i = 0; i < drives.size(); ++i) {
    devices[DriveId::from_raw(drives[i]->id()).value_or(DriveId{})] = groups[i];
    if (groups[i] == i)
      ++device_counts[drives[i]->node()];
    else
      sharing.insert(drives[i]->node());
  }
  return std::ranges::any_of(sharing, [&](std::uint32_t node) { return device_counts[node] > 1; }) ? devices : ring::Devices();
}

Result<void> keep_ring(ClusterState& state, const std::string& ring) {
  auto& rings = *state.mutable_previous_rings();
  if (rings.size() >= kPreviousRingsMax || state.ByteSizeLong() + ring.size() > kStateBytesMax) {
    return Error(Errc::conflict, "too many layout changes are still in progress: wait for the rebalance");
  }
  rings.Add(std::string(ring));
  std::rotate(rings.pointer_begin(), rings.pointer_end() - 1, rings.pointer_end());
  return {};
}

std::uint64_t share_of(std::uint64_t bytes, std::uint64_t part, std::uint64_t whole) {
  return whole == 0 ? 0 : static_cast<std::uint64_t>(static_cast<double>(bytes) * static_cast<double>(part) /
                                                     static_cast<double>(whole));
}

Result<void> renew_ring(ClusterState& state) {
  TRY(const ring::Ring old, current_ring(state));
  const ring::Ring fresh = old.at_epoch(old.epoch() + 1);
  TRY_OK(keep_ring(state, state.ring()));
  state.set_ring(fresh.encode());
  state.set_ring_epoch(fresh.epoch());
  return {};
}

Result<Change> with_ring(const ClusterState& before, ClusterState state, std::string summary, const Facts& facts,
                         FollowClass follow, Rebuild rebuild) {
  TRY(const ring::Ring old, current_ring(before));
  const erasure::Profile was = profile_of(state);
  erasure::Profile is = follow == FollowClass::both_ways ? code_for_drain(state) : was;
  if (is == was && was == profile_of(before)) is = widened_code(state, facts);
  set_profile(state, is);
  const std::size_t left = count_in_use(state);
  if (left < is.total()) return too_few_drives(state, left);
  TRY_OK(check_classes(state, left));
  Plan plan = plan_for(before, state, old, std::move(summary));
  if (left < old.width()) {
    // Only a drain can wait: what else there is in the change would be forgotten.
    if (follow == FollowClass::wider_only || left >= plan.drives_before) {
      return left < was.total() ? too_few_drives(before, left) : ring_too_wide(old.width(), left);
    }
    return begin_narrowing(before, state, std::move(plan), facts);
  }
  const unsigned width = std::max(old.width(), widest_class(state));
  TRY(Change change, with_width(before, std::move(state), std::move(plan), width, facts, rebuild));
  if (is.total() < was.total()) TRY_OK(narrow_later(change, facts));
  return change;
}

Result<Change> with_narrow_ring(const ClusterState& before, ClusterState state, std::string summary, const Facts& facts) {
  TRY(const ring::Ring old, current_ring(before));
  set_profile(state, widened_code(state, facts));
  const std::size_t left = count_in_use(state);
  if (left < profile_of(state).total()) return too_few_drives(state, left);
  TRY_OK(check_classes(state, left));
  const unsigned width = widest_class(state);
  Plan plan = plan_for(before, state, old, std::move(summary));
  return with_width(before, std::move(state), std::move(plan), width, facts, Rebuild::on_change);
}

}  // namespace gabion::metadata::cluster
