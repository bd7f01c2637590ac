#include "server/admin/health/rule_health.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "common/storage_classes.h"
#include "common/text.h"
#include "ring/goals.h"
#include "server/admin/health/redundancy.h"

namespace gabion::serve {
namespace {

constexpr HealthCode kBelowRule = "PROTECTION_BELOW_RULE";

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

std::string lowering_advice(const Levels& levels) {
  return fmt::format("or accept less: gabion admin cluster survive {}", levels.word(levels.rule - 1));
}

std::string code_advice(const StoredView& stored, const CodingView& coding) {
  const Levels& levels = stored.levels;
  const bool is_class_good = can_meet_rule(stored, coding.wanted);
  if (!is_class_good && (lacks_third_domain(stored) || !can_meet_rule(stored, stored.best_code))) {
    return fmt::format("add nodes in another {}; {}", levels.noun(levels.rule), lowering_advice(levels));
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
    action = fmt::format("add nodes with the metadata role until three {}s have one; {}", noun, lowering_advice(levels));
  }
  const std::string others = groups.size() == 1 ? "" : fmt::format(" and {} more", groups.size() - 1);
  out.push_back({Health::warn, kBelowRule,
                 fmt::format("one {} holds the quorum of metadata group {}{}, so its loss would stop the cluster", noun,
                             groups.front(), others),
                 std::move(action), "metadata", can_move ? Ends::by_itself : Ends::by_action});
}

}  // namespace

// A code without parity is the operator's choice. While nodes are out, NODE_OUT names the cause.
void rule_problems(const ClusterView& view, std::vector<Problem>& out) {
  if (view.stored.rings.empty() || view.stored.levels.rule == ring::kDriveHeight) return;
  if (std::ranges::any_of(view.nodes, &NodeView::awaited)) return;
  data_below_rule(view.stored, out);
  voters_below_rule(view, out);
}

}  // namespace gabion::serve
