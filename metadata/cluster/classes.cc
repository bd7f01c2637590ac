#include "metadata/cluster/classes.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <span>

#include "common/storage_classes.h"
#include "metadata/cluster/automatic_code.h"
#include "metadata/cluster/ring_change.h"
#include "metadata/cluster/survival.h"
#include "metadata/tiers.h"

namespace gabion::metadata::cluster {
namespace {

// One shard less may be lost of a block than in STANDARD, unless it is just that one which lets blocks survive the loss of a
// node, or meet the rule.
erasure::Profile reduced_class(const ClusterState& state) {
  const erasure::Profile standard = profile_of(state);
  if (standard.parity < 2) return standard;
  const erasure::Profile reduced{standard.data, standard.parity - 1};
  for (const ring::Height height : {ring::kNodeHeight, rule_for_codes(state)}) {
    const std::vector<std::size_t> domains = drives_by_domain(state, height);
    if (can_survive(domains, standard) && !can_survive(domains, reduced)) return standard;
  }
  return reduced;
}

Result<void> check_drives_for(const ClusterState& state, erasure::Profile code) {
  const std::size_t drives = drives_by_domain(state, ring::kDriveHeight).size();
  if (code.total() <= drives) return {};
  return Error(Errc::denied, fmt::format("{} needs {} drives for each block, and only {} accept data", erasure::to_string(code),
                                         code.total(), drives));
}

Result<void> check_name(std::string_view name) {
  if (name == kStandardClass) {
    return Error(Errc::invalid, "STANDARD always exists; to let it follow the cluster: gabion admin class set STANDARD auto");
  }
  if (class_rank(name) != kStorageClasses.size() && !name.empty()) return {};
  return Error(Errc::invalid, fmt::format("'{}' is not a valid storage class name; valid names: {}", name,
                                          fmt::join(std::span(kStorageClasses).subspan(1), ", ")));
}

// What the job has passed by is as wide as its class was then, and the ring is going to be as wide as the classes are in the end.
Result<void> check_not_narrowing(const ClusterState& state) {
  if (!state.has_narrowing()) return {};
  return Error(Errc::conflict, "stored data is being re-encoded for fewer drives: wait until that is done");
}

auto find_class(ClusterState& state, const std::string& name) {
  auto& classes = *state.mutable_classes();
  return std::find_if(classes.begin(), classes.end(), [&](const StorageClass& known) { return known.name() == name; });
}

// Lifecycle rules move objects in the order of the names, and only a recall takes them out of a tier.
Result<void> check_order(std::string_view local, std::string_view remote) {
  if (class_rank(local) < class_rank(remote)) return {};
  if (local == remote) return Error(Errc::denied, fmt::format("{0} exists; first: gabion admin class rm {0}", local));
  return Error(Errc::denied, fmt::format("the remote class {} must come after the local class {} in this order: {}", remote,
                                         local, fmt::join(kStorageClasses, ", ")));
}

// A new profile always comes with a new ring epoch. Once the old ring is dropped, no upload can commit blocks of the old profile,
// and a census that starts then finds them all.
Result<Change> with_classes(const ClusterState& before, ClusterState state, std::string summary, const Facts& facts) {
  TRY(Change change, with_ring(before, std::move(state), std::move(summary), facts, FollowClass::wider_only, Rebuild::tables));
  const bool is_new = profile_of(change.state) != profile_of(before) || classes_of(change.state) != classes_of(before);
  const bool needs_epoch = change.state.ring_epoch() == before.ring_epoch() && is_new;
  if (needs_epoch) TRY_OK(renew_ring(change.state));
  return change;
}

}  // namespace

std::map<std::string, erasure::Profile, std::less<>> classes_of(const ClusterState& state) {
  std::map<std::string, erasure::Profile, std::less<>> out;
  out.emplace(kReducedClass, reduced_class(state));
  for (const StorageClass& known : state.classes()) out[known.name()] = {known.data_shards(), known.parity_shards()};
  return out;
}

unsigned widest_class(const ClusterState& state) {
  unsigned widest = profile_of(state).total();
  for (const auto& [name, profile] : classes_of(state)) widest = std::max(widest, profile.total());
  return widest;
}

Result<void> check_classes(const ClusterState& state, std::size_t drives) {
  for (const auto& [name, profile] : classes_of(state)) {
    if (profile.total() <= drives) continue;
    return Error(Errc::denied,
                 fmt::format("storage class {0} is {1}: each of its blocks is on {2} different drives, and {3} would be left. "
                             "Add drives, or reduce its K+M first, with: gabion admin class set {0} K+M",
                             name, erasure::to_string(profile), profile.total(), drives));
  }
  return {};
}

Result<Change> set_class(ClusterState state, const std::string& name, erasure::Profile profile, const Facts& facts) {
  TRY_OK(check_name(name));
  TRY_OK(check_not_narrowing(state));
  if (is_archive_class(name)) return Error(Errc::invalid, name + " can only be the name of a remote class: pass --remote");
  for (const Tier& tier : state.tiers()) {
    if (!tier.removed()) TRY_OK(check_order(name, tier.storage_class()));
  }
  TRY_OK(check_drives_for(state, profile));
  const ClusterState before = state;
  state.clear_codes_held();
  auto& classes = *state.mutable_classes();
  const auto known = find_class(state, name);
  StorageClass& defined = known == classes.end() ? *classes.Add() : *known;
  defined.set_name(name);
  defined.set_data_shards(profile.data);
  defined.set_parity_shards(profile.parity);
  std::sort(classes.pointer_begin(), classes.pointer_end(),
            [](const StorageClass* one, const StorageClass* other) { return one->name() < other->name(); });
  std::string summary = fmt::format("set storage class {} to {}", name, erasure::to_string(profile));
  return with_classes(before, std::move(state), std::move(summary), facts);
}

Result<Change> set_standard(ClusterState state, std::optional<erasure::Profile> profile, const Facts& facts) {
  TRY_OK(check_not_narrowing(state));
  if (profile) TRY_OK(check_drives_for(state, *profile));
  const ClusterState before = state;
  state.clear_codes_held();
  set_profile(state, profile ? *profile : chosen_code(state, facts));
  state.set_automatic_class(!profile);
  std::string summary = fmt::format("set storage class STANDARD to {}{}", erasure::to_string(profile_of(state)),
                                    profile ? "" : ", and let it follow the cluster");
  return with_classes(before, std::move(state), std::move(summary), facts);
}

Result<Change> set_rule(ClusterState state, std::optional<ring::Height> rule, const Facts& facts) {
  TRY_OK(check_not_narrowing(state));
  const ClusterState before = state;
  state.clear_codes_held();
  store_rule(state, rule);
  const bool is_new = rule_for_codes(state) != rule_for_codes(before);
  if (state.automatic_class() && is_new) set_profile(state, chosen_code(state, facts));
  const Levels levels = levels_of(state);
  std::string summary = fmt::format("the cluster must survive the loss of a {}{}", levels.noun(levels.rule),
                                    rule ? "" : ", as follows from its layout");
  if (profile_of(state) != profile_of(before)) summary += "; STANDARD becomes " + erasure::to_string(profile_of(state));
  return with_classes(before, std::move(state), std::move(summary), facts);
}

Result<bool> adapt_standard(ClusterState& state, const Facts& facts) {
  erasure::Profile code = widened_code(state, facts);
  if (code == profile_of(state)) code = code_for_rule(state, facts);
  if (code == profile_of(state)) return false;
  ClusterState next = state;
  set_profile(next, code);
  TRY(Change change, with_classes(state, std::move(next), "storage class becomes " + erasure::to_string(code), facts));
  state = std::move(change.state);
  return true;
}

Result<void> set_tier(ClusterState& state, Tier tier) {
  const std::string name = tier.storage_class();
  if (name == kStandardClass || name == kReducedClass) return Error(Errc::invalid, name + " cannot be a remote class");
  TRY_OK(check_name(name));
  for (const StorageClass& local : state.classes()) TRY_OK(check_order(local.name(), name));
  for (Tier& known : *state.mutable_tiers()) {
    if (known.removed() || known.storage_class() != name) continue;
    if (location_of(known) != location_of(tier)) {
      return Error(Errc::denied, fmt::format("{0} is at {1}; for another target, first run `gabion admin class recall {0}` and "
                                             "`gabion admin class rm {0}`", name, location_of(known)));
    }
    tier.set_id(known.id());
    known = std::move(tier);
    return {};
  }
  *state.add_tiers() = std::move(tier);
  return {};
}

Result<Change> remove_class(ClusterState state, const std::string& name, const Facts& facts) {
  TRY_OK(check_name(name));
  TRY_OK(check_not_narrowing(state));
  const ClusterState before = state;
  for (Tier& tier : *state.mutable_tiers()) {
    if (tier.removed() || tier.storage_class() != name) continue;
    tier.set_removed(true);
    tier.set_recalled(true);
    return with_classes(before, std::move(state), fmt::format("remove storage class {}", name), facts);
  }
  const auto at = find_class(state, name);
  if (at == state.mutable_classes()->end()) {
    return Error(Errc::not_found, fmt::format("no storage class {} was defined; see: gabion admin class ls", name));
  }
  state.mutable_classes()->erase(at);
  return with_classes(before, std::move(state), fmt::format("remove storage class {}", name), facts);
}

}  // namespace gabion::metadata::cluster
