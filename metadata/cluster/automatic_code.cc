#include "metadata/cluster/automatic_code.h"

#include <algorithm>

#include "common/bytes.h"
#include "metadata/cluster/ring_change.h"
#include "metadata/cluster/survival.h"
#include "ring/goals.h"

namespace gabion::metadata::cluster {
namespace {

// Takes the place of 8+3 in three domains. It saves no space over 4+2, so no cluster widens to it.
constexpr erasure::Profile kTripleParityForThree{6, 3};
constexpr double kFillShareMax = 0.9;

DriveFilter working_drives(const ClusterState& state, const Facts& facts) {
  return [&](const DriveInfo& drive) {
    const auto id = DriveId::from_raw(drive.id());
    return in_use(state, drive) && id && !facts.unconfirmed.contains(*id) && !find_node(state, NodeId{drive.node()})->fenced();
  };
}

// Drops each code that survives fewer devices than a narrower one. A mirror costs too much room to be chosen for that.
void prefer_surviving_devices(const ClusterState& state, std::vector<erasure::Profile>& codes) {
  const ring::Devices devices = ring_devices(state);
  const auto drives = ring_drives(state);
  if (devices.empty() || !drives) return;
  int most = 0;
  for (auto code = codes.end(); code != codes.begin();) {
    const int survived = ring::devices_forecast(*drives, devices, spread_of(*--code));
    if (survived < most)
      code = codes.erase(code);
    else if (code->data > 1)
      most = survived;
  }
}

// Widest first. No code survives a level with a single domain, so the next one stands in for it.
std::vector<erasure::Profile> allowed_codes(const ClusterState& state, const DriveFilter& is_counted = {}) {
  ring::Height height = rule_of(state);
  while (height != ring::kDriveHeight && drives_by_domain(state, height, is_counted).size() < 2) --height;
  const std::vector<std::size_t> domains = drives_by_domain(state, height, is_counted);
  const erasure::Profile widest = height == ring::kDriveHeight
                                      ? erasure::default_profile(domains.size())
                                      : erasure::default_profile(drives_by_domain(state, ring::kNodeHeight, is_counted));
  std::vector<erasure::Profile> out;
  for (const erasure::Profile code : erasure::kUsualProfiles) {
    if (code.total() <= widest.total() && can_survive(domains, code)) out.push_back(code);
  }
  if (height == ring::kDriveHeight) prefer_surviving_devices(state, out);
  if (out.empty()) out.push_back(widest);
  return out;
}

// While data moves, it has only what both the oldest and the newest ring give.
Result<ring::Tolerance> present_tolerance(const ClusterState& state) {
  const ring::Spread spread = spread_of(profile_of(state));
  TRY(const ring::Ring current, current_ring(state));
  if (current.width() < spread.width) return ring::Tolerance();
  const ring::Tolerance now = ring::FailureModel(current).of_all_partitions(spread);
  if (state.previous_rings().empty()) return now;
  TRY(const ring::Ring oldest, ring::Ring::decode(*state.previous_rings().rbegin()));
  return oldest.width() < spread.width ? now : ring::weakest(now, ring::FailureModel(oldest).of_all_partitions(spread));
}

bool is_no_weaker(const ClusterState& state, erasure::Profile code) {
  const auto present = present_tolerance(state);
  const auto drives = ring_drives(state);
  if (!present || !drives) return false;
  const ring::Height rule = rule_of(state);
  const ring::Tolerance then = ring::forecast(*drives, rule, {spread_of(code), *present}).tolerance;
  const bool gains_rule = !can_survive(drives_by_domain(state, rule), profile_of(state)) && then.meets(rule);
  if (gains_rule && then.drives >= present->drives) return true;
  const ring::Devices devices = ring_devices(state);
  const auto survived = [&](erasure::Profile each) { return ring::devices_forecast(*drives, devices, spread_of(each)); };
  return then.covers(*present) && (devices.empty() || survived(code) >= survived(profile_of(state)));
}

// Of the widest level up to the rule with enough domains for the cluster to go on without one.
std::vector<std::size_t> domains_to_survive(const ClusterState& state, ring::Height rule, const DriveFilter& is_counted = {}) {
  for (ring::Height height = rule; height != ring::kDriveHeight; --height) {
    std::vector<std::size_t> domains = drives_by_domain(state, height, is_counted);
    if (domains.size() >= kDomainsForQuorum) return domains;
  }
  return {};
}

bool falls_short(const std::vector<std::size_t>& domains, erasure::Profile code) {
  return !domains.empty() && !can_survive(domains, code);
}

}  // namespace

erasure::Profile best_code(const ClusterState& state) { return allowed_codes(state).front(); }

erasure::Profile widened_code(const ClusterState& state, const Facts& facts) {
  const erasure::Profile present = profile_of(state);
  if (!state.automatic_class() || state.has_narrowing()) return present;
  for (const erasure::Profile code : allowed_codes(state)) {
    if (code.total() <= present.total()) break;
    if (std::ranges::count(allowed_codes(state, working_drives(state, facts)), code) != 0 && is_no_weaker(state, code))
      return code;
  }
  return present;
}

erasure::Profile code_for_rule(const ClusterState& state, const Facts& facts) {
  const erasure::Profile present = profile_of(state);
  if (!state.automatic_class() || state.has_narrowing() || state.codes_held()) return present;
  const DriveFilter stays = [&](const DriveInfo& drive) {
    const NodeInfo* const node = find_node(state, NodeId{drive.node()});
    return node != nullptr && !node->draining() && !drive.draining() && !drive.replaced() && !drive.metadata_only();
  };
  const std::vector<std::size_t> domains = domains_to_survive(state, rule_of(state), stays);
  if (!falls_short(domains, present)) return present;
  // The stored bytes are known only from drives that report.
  const DriveFilter works = working_drives(state, facts);
  if (!std::ranges::all_of(state.drives(), [&](const DriveInfo& drive) { return !stays(drive) || works(drive); })) return present;
  std::vector<erasure::Profile> codes{kTripleParityForThree};
  codes.insert(codes.end(), erasure::kUsualProfiles.begin(), erasure::kUsualProfiles.end());
  for (const erasure::Profile code : codes) {
    if (code.parity == present.parity && can_survive(domains, code) && would_fit(state, code, facts)) return code;
  }
  return present;
}

erasure::Profile code_for_drain(const ClusterState& state) {
  const erasure::Profile present = profile_of(state);
  const std::size_t drives = drives_by_domain(state, ring::kDriveHeight).size();
  if (!state.automatic_class() || state.has_narrowing() || drives == 0) return present;
  const bool must = drives < present.total() || falls_short(domains_to_survive(state, rule_for_codes(state)), present);
  return must && best_code(state).total() < present.total() ? best_code(state) : present;
}

erasure::Profile chosen_code(const ClusterState& state, const Facts& facts) {
  const erasure::Profile best = best_code(state), kept = code_for_rule(state, facts);
  const bool is_good = state.automatic_class() && can_survive(drives_by_domain(state, rule_of(state)), kept);
  return is_good && kept.total() > best.total() ? kept : best;
}

bool would_fit(const ClusterState& state, erasure::Profile code, const Facts& facts) {
  const auto drives = ring_drives(state);
  const erasure::Profile present = profile_of(state);
  const double objects = static_cast<double>(facts.stored_bytes) / static_cast<double>(GiB) * present.data / present.total();
  return drives && objects <= kFillShareMax * ring::forecast(*drives, rule_of(state), {spread_of(code)}).capacity;
}

}  // namespace gabion::metadata::cluster
