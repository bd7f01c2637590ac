#include "server/admin/cluster/outlook.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/text.h"
#include "maintenance/rebalance/census.h"
#include "metadata/cluster/narrowing.h"
#include "metadata/cluster/ring_change.h"
#include "ring/goals.h"
#include "ring/room.h"
#include "server/admin/health/redundancy.h"
#include "server/admin/health/room_view.h"
#include "server/admin/health/shared_devices.h"

namespace gabion::serve {
namespace {

namespace cluster = metadata::cluster;

constexpr std::uint64_t kUsablePercentTold = 75;

ring::Tolerance tolerance_of(const Outlook& outlook, erasure::Profile code) {
  return ring::FailureModel(outlook.ring).of_all_partitions(cluster::spread_of(code));
}

void warn_of_rule(const Outlook& after, const std::string& storage_class, std::vector<std::string>& warnings) {
  const Levels levels = cluster::levels_of(after.state);
  if (levels.rule == ring::kDriveHeight) return;
  const std::string noun = levels.noun(levels.rule);
  const erasure::Profile code = gateway::data::class_profile(after.state, storage_class);
  const std::vector<std::size_t> domains = cluster::drives_by_domain(after.state, levels.rule);
  if (const auto most = erasure::most_in_one(domains, code.total()); most && *most > code.parity) {
    warnings.push_back(fmt::format("{} {}{} data: one {} holds {} of the {} shards of a block, and only {} may be lost",
                                   domains.size(), noun, domains.size() == 1 ? " stores" : "s store", noun, *most, code.total(),
                                   code.parity));
  }
  if (levels.rule >= ring::kDomainHeight && !after.metadata.meets(levels.rule)) {
    warnings.push_back(fmt::format("the metadata survives the loss of a {0} only with metadata nodes in three {0}s", noun));
  }
}

void warn_of_spread(const Outlook& before, const Outlook& after, const PlanFacts& facts, std::vector<std::string>& warnings) {
  const Levels had = cluster::levels_of(before.state), levels = cluster::levels_of(after.state);
  std::vector<erasure::Profile> codes{cluster::profile_of(after.state)};
  for (const auto& known : after.state.classes()) codes.push_back({known.data_shards(), known.parity_shards()});
  for (const StoredData& stored : facts.stored) codes.push_back(stored.coding.profile);
  for (auto code = codes.begin(); code != codes.end(); ++code) {
    if (std::find(codes.begin(), code, *code) != code || code->total() > after.ring.width()) continue;
    const ring::Tolerance was = tolerance_of(before, *code), is = tolerance_of(after, *code);
    const ring::Tolerance best = ring::achievable(after.ring, cluster::spread_of(*code), levels.rule);
    const std::string effect =
        fmt::format("afterwards, data with the code {} {}", erasure::to_string(*code), tolerance_text(is, levels));
    if (is != best) {
      warnings.push_back(fmt::format("{}; spread well, it {}", effect, tolerance_text(best, levels)));
    } else if (!is.covers(was)) {
      warnings.push_back(fmt::format("{}; in the present layout it {}", effect, tolerance_text(was, had)));
    }
  }
}

// The bytes of objects that fit.
std::uint64_t room_of(const Outlook& outlook, erasure::Profile code, const PlanFacts& facts,
                      const std::map<DriveId, std::uint64_t>& known, std::optional<ring::Height> rule) {
  std::vector<std::uint64_t> capacities;
  for (const ring::Drive& drive : outlook.ring.drives()) {
    capacities.push_back(known.contains(drive.id) ? known.at(drive.id) : 0);
    if (capacities.back() == 0 && drive.weight > 0) return facts.capacity_of(outlook.state) / code.total() * code.data;
  }
  return ring::room(outlook.ring, cluster::spread_of(code), capacities, rule).bytes;
}

// With the estimates of health for drives that do not report.
std::map<DriveId, std::uint64_t> expected_capacities(const PlanFacts& facts) {
  std::map<DriveId, std::uint64_t> out(facts.capacities.begin(), facts.capacities.end());
  if (!facts.seen) return out;
  const std::vector<std::uint64_t> estimates = space_by_drive(*facts.seen, &DriveView::capacity);
  for (std::size_t i = 0; i < estimates.size(); ++i) {
    std::uint64_t& capacity = out[facts.seen->stored.rings.front().drives()[i].id];
    if (capacity == 0) capacity = estimates[i];
  }
  return out;
}

void describe_present(const ClusterView& seen, Plan& plan) {
  LayoutView& out = plan.before;
  const erasure::Profile code{seen.data_shards, seen.parity_shards};
  const Redundancy redundancy = redundancy_of(seen);
  out.usable = room_for(seen, code, &DriveView::capacity);
  out.code = erasure::to_string(code);
  out.survives = redundancy.unknown.empty() ? failures_text(redundancy.overall(), seen.stored.levels) : "not known";
  const std::optional<int> devices = devices_survived(seen);
  if (!redundancy.unknown.empty() || !devices || *devices >= redundancy.overall().drives) return;
  out.survives +=
      *devices == 0 ? ", but not 1 device" : fmt::format(", but only {} device{}", *devices, *devices == 1 ? "" : "s");
  plan.after.survives += " on separate devices";
}

void describe_outlook(const Outlook& outlook, const PlanFacts& facts, LayoutView& out) {
  const erasure::Profile code = cluster::profile_of(outlook.state);
  out.usable = room_of(outlook, code, facts, expected_capacities(facts), cluster::rule_of(outlook.state));
  out.code = erasure::to_string(code);
  out.survives = failures_text(ring::weakest(outlook.data, outlook.metadata), cluster::levels_of(outlook.state));
}

}  // namespace

Result<Outlook> outlook_of(const metadata::ClusterState& state, const PlanFacts& facts) {
  Outlook out;
  out.state = cluster::when_narrow(state);
  if (state.has_narrowing()) {
    // If drives were lost meanwhile, the drain is abandoned.
    auto narrow = cluster::with_narrow_ring(state, out.state, {}, facts.facts);
    if (narrow) out.state = std::move(narrow->state);
  }
  TRY(out.ring, cluster::current_ring(out.state));
  out.data = tolerance_of(out, cluster::profile_of(out.state));
  out.metadata = cluster::quorum_forecast(out.state);
  const ring::Height rule = cluster::rule_for_codes(out.state);
  for (const StoredData& stored : facts.stored) {
    const erasure::Profile wanted = gateway::data::class_profile(out.state, stored.storage_class);
    const bool is_narrowed = state.has_narrowing() && stored.coding.profile.total() > wanted.total();
    const bool is_protected = !is_narrowed && gateway::data::is_underprotected(out.ring, stored.coding, wanted, rule);
    if (is_protected) out.reencoded += stored.bytes / wanted.data * wanted.total();
    const bool stays = !is_narrowed && !is_protected && stored.coding.profile.total() <= out.ring.width();
    out.data = ring::weakest(out.data, tolerance_of(out, stays ? stored.coding.profile : wanted));
  }
  out.metadata.drives = std::min(out.metadata.drives, out.data.drives);  // to lose copies beyond that lowers nothing
  return out;
}

std::uint64_t fillable(const Outlook& outlook, erasure::Profile code, const PlanFacts& facts) {
  return room_of(outlook, code, facts, {facts.capacities.begin(), facts.capacities.end()}, std::nullopt) / code.data *
         code.total();
}

void warn_of_outlook(const Outlook& before, const Outlook& after, const std::string& storage_class, const PlanFacts& facts,
                     std::vector<std::string>& warnings) {
  warn_of_rule(after, storage_class, warnings);
  warn_of_spread(before, after, facts, warnings);
  const erasure::Profile code = gateway::data::class_profile(after.state, storage_class);
  const std::uint64_t usable = fillable(after, code, facts), capacity = facts.capacity_of(after.state);
  if (usable >= capacity / 100 * kUsablePercentTold) return;
  const Levels levels = cluster::levels_of(after.state);
  warnings.push_back(fmt::format("the drives or {}s are unequal: {} can fill only {} of their {}; see: gabion admin class ls",
                                 levels.noun(std::max(levels.rule, ring::kNodeHeight)), erasure::to_string(code),
                                 format_size(usable), format_size(capacity)));
}

void describe_outlooks(const Outlook& before, const Outlook& after, const PlanFacts& facts, Plan& plan) {
  describe_outlook(before, facts, plan.before);
  describe_outlook(after, facts, plan.after);
  const Levels had = cluster::levels_of(before.state), levels = cluster::levels_of(after.state);
  const auto standard = [](const Outlook& outlook) { return tolerance_of(outlook, cluster::profile_of(outlook.state)); };
  plan.lowers_protection = !after.data.covers(before.data) || !standard(after).covers(standard(before)) ||
                           !after.metadata.covers(before.metadata) || levels.rule < had.rule;
  // The row `survives` shows only the weaker of the data and the metadata, and warn_of_spread() compares each code with itself.
  const auto explain = [&](std::string_view part, const ring::Tolerance& was, const ring::Tolerance& is) {
    if (is.covers(was) || plan.before.survives != plan.after.survives) return;
    plan.warnings.push_back(fmt::format("afterwards, {} {}; in the present layout it {}", part, tolerance_text(is, levels),
                                        tolerance_text(was, had)));
  };
  if (plan.before.code != plan.after.code) explain("STANDARD", standard(before), standard(after));
  explain("the metadata", before.metadata, after.metadata);
  if (facts.seen) describe_present(*facts.seen, plan);
  if (levels.rule >= had.rule) return;
  plan.warnings.push_back(fmt::format("afterwards, the rule is to survive the loss of a {} instead of a {}",
                                      levels.noun(levels.rule), had.noun(had.rule)));
}

}  // namespace gabion::serve
