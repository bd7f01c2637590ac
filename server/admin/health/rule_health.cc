#include "server/admin/health/rule_health.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "common/storage_classes.h"
#include "common/text.h"
#include "common/typed.h"
#include "ring/full_domains.h"
#include "ring/goals.h"
#include "ring/room.h"
#include "server/admin/health/redundancy.h"
#include "server/admin/health/room_view.h"

namespace gabion::serve {
namespace {

constexpr HealthCode kBelowRule = "PROTECTION_BELOW_RULE";
constexpr double kNearlyFullDomainFree = 0.2;

bool can_meet_rule(const StoredView& stored, erasure::Profile code) {
  const ring::Height rule = stored.levels.rule;
  return ring::forecast(stored.rings.front().drives(), rule, {{code.data, code.total()}}).tolerance.meets(rule);
}

// The metadata cannot meet the rule then, so a code that does would only cost space.
bool lacks_third_domain(const StoredView& stored) {
  if (stored.levels.rule < ring::kDomainHeight) return false;
  std::set<std::vector<std::string>> domains;
  for (const ring::Drive& drive : stored.rings.front().drives()) {
    std::vector<std::string> path = drive.domain;
    path.resize(stored.levels.words.size() + ring::kDomainHeight - stored.levels.rule);
    if (drive.weight > 0) domains.insert(std::move(path));
  }
  return domains.size() < metadata::cluster::kDomainsForQuorum;
}

std::string lowering_advice(const Levels& levels, ring::Height lower) {
  return fmt::format("or accept less: gabion admin cluster survive {}", levels.word(lower));
}

std::string code_advice(const StoredView& stored, const CodingView& coding) {
  const Levels& levels = stored.levels;
  const bool is_class_good = can_meet_rule(stored, coding.wanted);
  if (!is_class_good && (lacks_third_domain(stored) || !can_meet_rule(stored, stored.best_code))) {
    return fmt::format("add nodes in another {}; {}", levels.noun(levels.rule), lowering_advice(levels, levels.rule - 1));
  }
  const bool follows_standard = coding.storage_class == kReducedClass && stored.automatic_code && levels.codes_held;
  const std::string name = follows_standard ? std::string(kStandardClass) : coding.storage_class;
  std::string code = erasure::to_string(is_class_good ? coding.wanted : stored.best_code);
  if (name == kStandardClass && (stored.automatic_code || !is_class_good)) code = "auto";
  return fmt::format("re-encode it: gabion admin class set {} {}", name, code);
}

// DATA_UNDERPROTECTED and DATA_POORLY_SPREAD speak for data that only has to be re-encoded or moved.
void data_below_rule(const StoredView& stored, std::vector<Problem>& out) {
  std::set<std::string> named;
  for (const CodingView& coding : stored.codings) {
    if (coding.underprotected || can_meet_rule(stored, coding.profile)) continue;
    const ring::Tolerance now =
        ring::FailureModel(stored.rings.front()).of_all_partitions({coding.profile.data, coding.profile.total()});
    const std::string subject = fmt::format("{} as {}", coding.storage_class, erasure::to_string(coding.profile));
    // Other classes count once they have data. Copies are widely spread unless the ring is narrow.
    const bool has_data = coding.bytes != 0 || coding.storage_class == kStandardClass;
    const ring::Spread copies{1, coding.profile.parity + 1, coding.profile.total()};
    const bool are_good_copies =
        coding.copies && ring::FailureModel(stored.rings.front()).of_all_partitions(copies).meets(stored.levels.rule);
    if (!has_data || are_good_copies || !named.insert(subject).second) continue;
    out.push_back({Health::warn, kBelowRule, fmt::format("{} {}", subject, tolerance_text(now, stored.levels)),
                   code_advice(stored, coding)});
  }
}

// Fewer than three voters are METADATA_TOO_FEW_VOTERS or METADATA_TWO_MEMBERS.
void voters_below_rule(const ClusterView& view, std::vector<Problem>& out) {
  const Levels& levels = view.stored.levels;
  std::vector<std::uint32_t> groups;
  for (const RaftGroupView& group : view.groups) {
    const ring::Tolerance tolerance = voters_tolerance(view, group);
    if (tolerance.nodes > 0 && !tolerance.meets(levels.rule)) groups.push_back(group.group);
  }
  if (groups.empty()) return;
  std::set<std::vector<std::string>> domains;
  for (const NodeView& node : view.nodes) {
    std::vector<std::string> path = node.domain;
    path.resize(levels.words.size() + ring::kDomainHeight - levels.rule);
    if (node.metadata && !node.draining && !node.out) domains.insert(std::move(path));
  }
  const std::string noun = levels.noun(levels.rule);
  std::string action = "wait: the voters move by themselves; see: gabion admin raft status";
  if (groups.back() != 0) action += "; if they do not: gabion admin range auto on";
  const bool can_move = domains.size() >= metadata::cluster::kDomainsForQuorum;
  if (!can_move) {
    action = fmt::format("add nodes with the metadata role until three {}s have one; {}", noun,
                         lowering_advice(levels, levels.rule - 1));
  }
  const std::string others = groups.size() == 1 ? "" : fmt::format(" and {} more", groups.size() - 1);
  out.push_back({Health::warn, kBelowRule,
                 fmt::format("one {} holds the quorum of metadata group {}{}, so its loss would stop the cluster", noun,
                             groups.front(), others),
                 std::move(action), "metadata", can_move ? Ends::by_itself : Ends::by_action});
}

double free_share(const DriveView& drive) { return static_cast<double>(drive.available) / static_cast<double>(drive.capacity); }

// Indexed like Ring::drives(). With `nearly`, all drives of a nearly full domain count as full. That excludes a domain
// which would keep most of its free space, because smaller ones end the uploads first.
std::vector<ring::DriveSpace> drive_spaces(const ClusterView& view, ring::Spread spread, bool nearly) {
  const ring::Ring& current = view.stored.rings.front();
  const ring::Domains domains(current.drives());
  const auto domain_of = [&](std::size_t drive) {
    return domains.of(static_cast<ring::DriveIndex>(drive), view.stored.levels.rule);
  };
  std::map<DriveId, const DriveView*> up;
  for (const DriveView& drive : view.drives) {
    if (drive.up && !drive.out) up[drive.id] = &drive;
  }
  std::vector<ring::DriveSpace> out(current.drives().size(), ring::DriveSpace::down);
  std::map<std::size_t, double> spare;  // by domain: the free bytes beyond those that are left when it is nearly full
  for (std::size_t index = 0; index < out.size(); ++index) {
    const auto found = up.find(current.drives()[index].id);
    if (found == up.end()) continue;
    const DriveView& drive = *found->second;
    out[index] = drive.full ? ring::DriveSpace::full : ring::DriveSpace::free;
    if (drive.draining) continue;
    spare[domain_of(index)] += static_cast<double>(drive.available) - kNearlyFullDomainFree * static_cast<double>(drive.capacity);
  }
  if (!nearly || std::ranges::none_of(spare, [](const auto& domain) { return domain.second < 0; })) return out;
  const std::vector<std::uint64_t> free = space_by_drive(view, &DriveView::available);
  const std::vector<std::uint64_t> left = ring::room(current, spread, free, view.stored.levels.rule).left;
  std::map<std::size_t, std::uint64_t> free_now, free_at_end;  // by domain
  for (std::size_t index = 0; index < out.size(); ++index) {
    free_now[domain_of(index)] += free[index];
    free_at_end[domain_of(index)] += left[index];
  }
  for (std::size_t index = 0; index < out.size(); ++index) {
    const std::size_t domain = domain_of(index);
    const bool limits = spare[domain] < 0 && free_at_end[domain] <= free_now[domain] / 2;
    if (limits && out[index] == ring::DriveSpace::free) out[index] = ring::DriveSpace::full;
  }
  return out;
}

// DRIVE_NEARLY_FULL speaks for a cluster whose drives fill at the same pace.
bool fills_evenly(const ClusterView& view) {
  double least = 1, most = 0;
  for (const DriveView& drive : view.drives) {
    if (!drive.up || !drive.known() || drive.out || drive.draining || drive.metadata_only) continue;
    least = std::min(least, free_share(drive));
    most = std::max(most, free_share(drive));
  }
  return most <= 2 * least;
}

// It names the highest rule that gives room. The next lower one does not if, for example, each zone is a single node.
std::string space_advice(const ClusterView& view, erasure::Profile code, std::span<const ring::DriveSpace> spaces,
                         std::uint64_t room) {
  const char* const advice = "add drives there, or delete data";
  for (ring::Height lower = view.stored.levels.rule; lower-- > ring::kDriveHeight;) {
    if (!ring::full_domains(view.stored.rings.front(), lower, {code.data, code.total()}, spaces).empty()) continue;
    if (room_for(view, code, &DriveView::available, lower) <= 2 * room) continue;
    return fmt::format("{}; {}", advice, lowering_advice(view.stored.levels, lower));
  }
  return advice;
}

// Returns whether any domain limits the class.
bool add_full_domains(const ClusterView& view, const std::string& storage_class, erasure::Profile code, bool nearly,
                      std::vector<Problem>& out) {
  const Levels& levels = view.stored.levels;
  const ring::Ring& current = view.stored.rings.front();
  const ring::Spread spread{code.data, code.total()};
  const std::vector<ring::DriveSpace> spaces = drive_spaces(view, spread, nearly);
  const std::vector<std::string> domains = ring::full_domains(current, levels.rule, spread, spaces);
  if (domains.empty() || !ring::FailureModel(current).of_all_partitions(spread).meets(levels.rule)) return false;
  const std::uint64_t room = room_for(view, code, &DriveView::available);
  const std::string effect = fmt::format("uploads to {} are rejected, because they must survive the loss of a {}", storage_class,
                                         levels.noun(levels.rule));
  const std::string action = space_advice(view, code, spaces, room);
  for (const std::string& domain : domains) {
    const std::string name = printable(domain);
    if (nearly) {
      out.push_back({Health::warn, "DOMAIN_NEARLY_FULL",
                     fmt::format("{} is nearly full: after {} more, {}", name, format_size(room), effect), action, name});
    } else {
      out.push_back({Health::error, "DOMAIN_FULL", fmt::format("{} is full: {}", name, effect), action, name});
    }
  }
  return true;
}

// For the first class that they limit. Classes other than STANDARD count once they have data.
void domains_without_room(const ClusterView& view, std::vector<Problem>& out) {
  for (const bool nearly : {false, true}) {
    if (nearly && fills_evenly(view)) return;
    if (add_full_domains(view, std::string(kStandardClass), {view.data_shards, view.parity_shards}, nearly, out)) return;
    for (const CodingView& coding : view.stored.codings) {
      if (coding.bytes == 0 || coding.storage_class == kStandardClass) continue;
      if (add_full_domains(view, coding.storage_class, coding.wanted, nearly, out)) return;
    }
  }
}

}  // namespace

// A code without parity is the operator's choice. While nodes are out, NODE_OUT names the cause.
void rule_problems(const ClusterView& view, std::vector<Problem>& out) {
  if (view.stored.rings.empty() || view.stored.levels.rule == ring::kDriveHeight) return;
  domains_without_room(view, out);
  if (std::ranges::any_of(view.nodes, &NodeView::awaited)) return;
  data_below_rule(view.stored, out);
  voters_below_rule(view, out);
}

}  // namespace gabion::serve
