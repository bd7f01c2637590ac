#include "server/admin/cluster/layout_change.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "common/check.h"
#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/reasons.h"
#include "common/storage_classes.h"
#include "common/text.h"
#include "maintenance/rebalance/census.h"
#include "metadata/cluster/absences.h"
#include "metadata/cluster/classes.h"
#include "metadata/cluster/narrowing.h"
#include "metadata/cluster/ring_change.h"
#include "metadata/cluster/weights.h"
#include "metadata/tiers.h"
#include "server/admin/cluster/outlook.h"
#include "server/admin/cluster/view_of_state.h"
#include "server/admin/health/voters.h"

namespace gabion::serve {
namespace {

namespace cluster = metadata::cluster;
using metadata::ClusterState;

// A drive keeps a reserve, and shards are not spread to the last byte.
constexpr std::uint64_t kFillPercentMax = 90;
constexpr std::uint64_t kFillPercentTold = 75;

// A node that drains keeps the role, so that it takes it up again when it is taken back; what counts are the groups.
Result<cluster::Change> without_nodes(ClusterState state, const std::vector<NodeId>& nodes, const PlanFacts& known) {
  if (!known.unknown_groups.empty()) {
    return Error(Errc::denied, fmt::format("cannot determine the members of group {}, and {} may be one of them; see: gabion "
                                           "admin raft status", known.unknown_groups.front(), to_string(nodes.front())));
  }
  for (metadata::NodeInfo& info : *state.mutable_nodes()) {
    const NodeId node{info.id()};
    if (std::ranges::count(nodes, node) == 0) continue;
    // A node that was marked out may have kept its vote, and loses it once it is removed.
    if (std::ranges::count(known.members, node) == 0 || cluster::is_awaited(state, node)) {
      info.set_metadata(false);
    } else if (info.draining() || info.out()) {
      return Error(Errc::denied, fmt::format("{} is still leaving the metadata groups; see: gabion admin raft status",
                                             to_string(node)));
    }
  }
  return cluster::remove_node(std::move(state), nodes, known.facts);
}

// Their data is rebuilt by the others at once, and what they have is not looked at any more.
Result<cluster::Change> give_up_nodes(const ClusterState& state, const std::vector<NodeId>& nodes, const PlanFacts& known) {
  for (const NodeId node : nodes) {
    const metadata::NodeInfo* const info = cluster::find_node(state, node);
    if ((info != nullptr && info->fenced()) || std::ranges::count(known.up, node) == 0) continue;
    return Error(Errc::denied, fmt::format("{0} is up, or was a moment ago; drain it instead: gabion admin node drain {0}",
                                           to_string(node)));
  }
  TRY(cluster::Change change, cluster::mark_node_out(state, nodes, known.facts));
  for (const NodeId node : nodes) cluster::stop_awaiting(change.state, node);
  return change;
}

bool is_auto(std::string_view typed) { return to_lower(trim(typed)) == "auto"; }

Result<cluster::Change> with_class(const ClusterState& state, const Change& change, const cluster::Facts& facts) {
  const bool is_standard = change.storage_class == kStandardClass;
  if (is_standard && is_auto(change.profile)) return cluster::set_standard(state, std::nullopt, facts);
  TRY(const erasure::Profile profile, erasure::parse_profile(change.profile));
  if (is_standard) return cluster::set_standard(state, profile, facts);
  return cluster::set_class(state, change.storage_class, profile, facts);
}

Result<cluster::Change> with_rule(const ClusterState& state, const std::string& typed, const cluster::Facts& facts) {
  if (is_auto(typed)) return cluster::set_rule(state, std::nullopt, facts);
  TRY(const ring::Height rule, cluster::parse_rule(state, typed));
  return cluster::set_rule(state, rule, facts);
}

// A drive that works is drained: if it were given up at once, blocks that lack other shards could be lost.
Result<cluster::Change> with_replacement(const ClusterState& state, const DriveId& id, metadata::DriveInfo fresh,
                                         const PlanFacts& known) {
  const metadata::DriveInfo& drive = *cluster::find_drive(state, id);
  TRY(const bool is_empty, cluster::drained(state, id));
  const bool is_needed = !drive.out() && (!is_empty || (drive.metadata_only() && !drive.draining()));
  if (!is_needed || std::ranges::count(known.working, id) == 0) {
    return cluster::replace_drive(state, id, std::move(fresh), known.facts);
  }
  if (drive.metadata_only()) {
    return Error(Errc::denied, fmt::format("{0} is healthy and holds metadata: add the new drive to metadata.drives, restart "
                                           "the node, and run: gabion admin drive drain {0}", cluster::drive_name(drive)));
  }
  if (fresh.id() != drive.id()) return cluster::exchange_drive(state, id, std::move(fresh), known.facts);
  return Error(Errc::denied, fmt::format("{} is healthy and holds data: mount the new drive at another path, or wait until this "
                                         "one is down", cluster::drive_name(drive)));
}

Result<cluster::Change> without_class(const ClusterState& state, const std::string& name, const PlanFacts& known) {
  const auto& used = known.classes_in_use;
  // What is in that one stays as it is, and new objects are as STANDARD says.
  if (name == kReducedClass || std::find(used.begin(), used.end(), name) == used.end()) {
    return cluster::remove_class(state, name, known.facts);
  }
  if (metadata::tier_of_class(state.tiers(), name) != nullptr) {
    return Error(Errc::denied, fmt::format("{0} has objects; bring them back first: gabion admin class recall {0}", name));
  }
  return Error(Errc::denied, fmt::format("{0} has objects or uploads in progress; see: gabion admin class ls", name));
}

Result<cluster::Change> changed(const ClusterState& state, const Change& change, std::optional<metadata::DriveInfo> fresh,
                                const PlanFacts& known) {
  const cluster::Facts& facts = known.facts;
  switch (change.kind) {
    case ChangeKind::drain_node: return cluster::drain_node(state, change.nodes, facts);
    case ChangeKind::undrain_node: return cluster::undrain_node(state, change.nodes, facts);
    case ChangeKind::give_up_node: return give_up_nodes(state, change.nodes, known);
    case ChangeKind::remove_node: return without_nodes(state, change.nodes, known);
    case ChangeKind::rebalance: {
      cluster::Facts wanted = facts;
      wanted.partitions = change.partitions;
      return cluster::rebalance(state, wanted);
    }
    case ChangeKind::remove_class: return without_class(state, change.storage_class, known);
    case ChangeKind::set_class: return with_class(state, change, facts);
    case ChangeKind::set_rule: return with_rule(state, change.rule, facts);
    case ChangeKind::add_drive: {
      GABION_CHECK(fresh.has_value(), "adding a drive requires its description");
      std::vector<metadata::DriveInfo> drives;
      drives.push_back(std::move(*fresh));
      return cluster::add_drives(state, change.nodes.front(), std::move(drives), facts);
    }
    default: break;
  }
  TRY(const DriveId drive, find_drive_named(state, change.drive));
  switch (change.kind) {
    case ChangeKind::drain_drive: return cluster::drain_drive(state, drive, facts);
    case ChangeKind::undrain_drive: return cluster::undrain_drive(state, drive, facts);
    case ChangeKind::remove_drive: return cluster::remove_drive(state, drive, facts);
    case ChangeKind::weigh_drive: return cluster::set_weight(state, drive, change.weight_bytes, facts);
    case ChangeKind::replace_drive:
      GABION_CHECK(fresh.has_value(), "replacing a drive requires the new drive's description");
      return with_replacement(state, drive, std::move(*fresh), known);
    default: return Error(Errc::internal, "unknown change type");
  }
}

std::string plan_id(const Change& change, std::uint64_t version) {
  std::string text =
      fmt::format("{}\n{}\n{}\n{}\n{}\n{}\n{}{}", version, static_cast<int>(change.kind), cluster::names_of(change.nodes),
                  change.drive, change.path, change.storage_class, change.profile, change.rule);
  if (change.partitions != 0) text += fmt::format("\n{}", change.partitions);
  if (change.weight_bytes != 0) text += fmt::format("\n{}", change.weight_bytes);
  return hex_encode(as_bytes(sha256(as_bytes(text)))).substr(0, 12);
}

void warn_of_new_class(const ClusterState& state, const std::string& name, std::vector<std::string>& warnings) {
  const erasure::Profile profile = gateway::data::class_profile(state, name);
  if (profile.parity == 0) return warnings.push_back(fmt::format("{} has no parity: what a lost drive held is lost", name));
  if (cluster::drives_by_domain(state, ring::kDriveHeight).size() != profile.total()) return;
  warnings.push_back(fmt::format("every block of {} needs all {} drives: a lost drive cannot be rebuilt until it is replaced",
                                 name, profile.total()));
}

// What all that is stored takes when it is coded as the class is after the change.
std::uint64_t stored_after(const cluster::Plan& plan, std::uint64_t stored) {
  const auto overhead = [](erasure::Profile profile) { return static_cast<double>(profile.total()) / profile.data; };
  if (plan.profile_after.total() >= plan.profile_before.total()) return stored;
  return static_cast<std::uint64_t>(static_cast<double>(stored) * overhead(plan.profile_after) / overhead(plan.profile_before));
}

Result<void> check_room(const cluster::Plan& plan, std::uint64_t capacity, const PlanFacts& facts,
                        std::vector<std::string>& warnings) {
  const std::uint64_t stored = stored_after(plan, facts.facts.stored_bytes);
  if (capacity == 0) return {};
  if (stored > capacity / 100 * kFillPercentMax) {
    return Error(Errc::denied, fmt::format("{} would be stored, but the remaining drives have {}: add drives first",
                                           format_size(stored), format_size(capacity)));
  }
  if (stored > capacity / 100 * kFillPercentTold) {
    const std::uint64_t percent = stored / std::max<std::uint64_t>(1, capacity / 100);
    warnings.push_back(fmt::format("the remaining drives will be {}% full", percent));
  }
  return {};
}

void warn_of_class(const cluster::Plan& plan, const PlanFacts& facts, std::uint64_t capacity,
                   std::vector<std::string>& warnings) {
  const unsigned before = plan.profile_before.parity, after = plan.profile_after.parity;
  if (after < before && after != 0) {
    warnings.push_back(fmt::format("a block will tolerate the loss of {} shards instead of {}", after, before));
  }
  if (plan.profile_after.total() >= plan.profile_before.total()) return;
  // What was coded before goes when its grace period is over.
  const std::uint64_t most = facts.facts.stored_bytes + stored_after(plan, facts.facts.stored_bytes);
  if (most <= capacity / 100 * kFillPercentMax) return;
  warnings.push_back(fmt::format("old and new blocks temporarily need up to {}, and the drives have {}: re-encoding continues as "
                                 "space is freed",
                                 format_size(most), format_size(capacity)));
}

// The nodes that can become voters.
std::vector<NodeId> sound_nodes(const PlanFacts& facts) {
  std::vector<NodeId> sound = facts.up;
  std::erase_if(sound, [&](NodeId node) { return std::ranges::count(facts.unsound, node) != 0; });
  return sound;
}

// A damaged leader cannot give a new member its state, so only the members that follow it can take over.
bool is_last_sound_member(const ClusterState& after, const RaftGroupView& group, NodeId drained, const PlanFacts& facts) {
  const auto is_sound = [&](NodeId node) { return std::ranges::count(facts.unsound, node) == 0; };
  if (is_sound(group.leader) || !is_sound(drained)) return false;
  const auto can_take_over = [&](const RaftMemberView& member) {
    const metadata::NodeInfo* const node = cluster::find_node(after, member.node);
    return node != nullptr && !node->draining() && !node->out() && is_sound(member.node) && member.matched.value_or(0) != 0;
  };
  return std::ranges::count(group.members, drained, &RaftMemberView::node) != 0 &&
         std::ranges::none_of(group.members, can_take_over);
}

// Rejects a drain that would never end, because next_member_step() does not leave a group to damaged nodes.
Result<void> check_sound_voters(const ClusterState& after, NodeId drained, const PlanFacts& facts) {
  std::vector<NodeId> damaged;
  std::vector<std::string> names;
  bool has_heir = false;
  for (const metadata::NodeInfo& node : after.nodes()) {
    if (!node.metadata() || node.draining() || node.out()) continue;
    if (std::ranges::count(facts.unsound, NodeId{node.id()}) == 0) has_heir = true;
    else names.push_back(to_string(damaged.emplace_back(NodeId{node.id()})));
  }
  const auto depends_on_damaged = [&](const RaftGroupView& group) {
    if (std::ranges::count(group.members, drained, &RaftMemberView::node) == 0) return false;
    if (!has_heir) return true;
    if (std::ranges::count(facts.unsound, drained) != 0) return false;
    const auto votes = std::ranges::count_if(group.members, [&](const RaftMemberView& member) {
      return member.role == RaftRole::voter && std::ranges::count(damaged, member.node) != 0;
    });
    return 2 * static_cast<std::size_t>(votes) >= settled_voters(after, {group}, sound_nodes(facts));
  };
  if (damaged.empty() || std::ranges::none_of(facts.groups, depends_on_damaged)) {
    const auto needs_it = [&](const RaftGroupView& group) { return is_last_sound_member(after, group, drained, facts); };
    const auto group = std::ranges::find_if(facts.groups, needs_it);
    if (group == facts.groups.end()) return {};
    names = {to_string(group->leader)};
  }
  return Error(Errc::denied, fmt::format("no sound copy of the metadata is on {0}, so the cluster still needs {1}: keep or "
                                         "undrain {1}, and first drain {0}; see: gabion admin health",
                                         fmt::join(names, ", "), to_string(drained)), {.reason = std::string(kNoSoundCopy)});
}

// A node that is given up is lost already: the plan says what that means, and does not stand in the way of the recovery.
Result<void> check_voters(const ClusterState& before, const ClusterState& after, const Change& change, const PlanFacts& facts,
                          std::vector<std::string>& warnings) {
  if (change.kind == ChangeKind::drain_node) {
    for (const NodeId node : change.nodes) TRY_OK(check_sound_voters(after, node, facts));
  }
  const std::vector<NodeId> sound = sound_nodes(facts);
  const std::size_t now = settled_voters(before, facts.groups, sound), left = settled_voters(after, facts.groups, sound);
  if (left >= now) return {};
  const std::string effect = fmt::format("the metadata would go from {} voters to {}, and could not survive the loss of {}", now,
                                         left, left == 1 ? "that node" : "either");
  if (change.kind == ChangeKind::drain_node && !change.allow_fewer_voters) {
    return Error(Errc::denied, effect + ": first add a node with the metadata role, or pass --allow-fewer-voters",
                 {.reason = std::string(kFewerVoters)});
  }
  warnings.push_back(effect);
  return {};
}

// The node copies the metadata, and a master key that is kept on the drives, apart from the job that moves the shards.
Result<void> check_metadata_stays(const ClusterState& state, const Change& change, const PlanFacts& facts,
                                  std::vector<std::string>& warnings) {
  TRY(const DriveId id, find_drive_named(state, change.drive));
  const metadata::DriveInfo* const drive = cluster::find_drive(state, id);
  if (drive == nullptr || std::ranges::count(facts.with_log, id) == 0) return {};
  std::size_t copies = 0;
  for (const metadata::DriveInfo& other : state.drives()) {
    if (other.node() != drive->node() || other.draining() || other.out() || other.id() == drive->id()) continue;
    copies += std::ranges::count(facts.with_log, DriveId::from_raw(other.id()).value_or(DriveId{}));
  }
  if (drive->metadata_only()) warnings.emplace_back("take the path out of metadata.drives and restart before you unmount it");
  if (copies >= cluster::metadata_copies_for(state, NodeId{drive->node()})) return {};
  std::string effect = fmt::format(
      "{} holds a copy of the metadata, and {} of the drives that stay do: wait until {} has copied it, which needs drives that "
      "are up and have room",
      cluster::drive_name(*drive), copies, to_string(NodeId{drive->node()}));
  if (copies == 0) return Error(Errc::denied, std::move(effect));
  warnings.push_back(std::move(effect));
  return {};
}

// Of a change to a drive: its name, if its node is damaged. Even an old or damaged copy may have the table that it needs.
Result<std::string> drive_with_last_copy(const ClusterState& state, const Change& change, const PlanFacts& facts) {
  TRY(const DriveId id, find_drive_named(state, change.drive));
  const metadata::DriveInfo* const drive = cluster::find_drive(state, id);
  if (drive == nullptr || std::ranges::count(facts.unsound, NodeId{drive->node()}) == 0) return std::string();
  return cluster::drive_name(*drive);
}

// Of a change to nodes: the names of the sound ones, if all other metadata nodes are damaged.
std::string nodes_with_last_copy(const ClusterState& state, const std::vector<NodeId>& nodes, const PlanFacts& facts) {
  cluster::NodeList holders;
  for (const metadata::NodeInfo& node : state.nodes()) {
    const NodeId id{node.id()};
    if (facts.unsound.empty() || !node.metadata() || std::ranges::count(facts.unsound, id) != 0) continue;
    if (std::ranges::count(nodes, id) != 0) holders.push_back(id);
    else if (!node.out()) return {};
  }
  return cluster::names_of(holders);
}

// An operator wipes what the cluster has given up.
Result<void> check_last_copy(const ClusterState& state, const Change& change, const PlanFacts& facts,
                             std::vector<std::string>& warnings) {
  const ChangeKind kind = change.kind;
  const bool is_node = kind == ChangeKind::give_up_node || kind == ChangeKind::remove_node;
  std::string holder = is_node ? nodes_with_last_copy(state, change.nodes, facts) : std::string();
  if (kind == ChangeKind::drain_drive || kind == ChangeKind::remove_drive || kind == ChangeKind::replace_drive) {
    TRY(holder, drive_with_last_copy(state, change, facts));
  }
  if (holder.empty()) return {};
  warnings.push_back(fmt::format("{} may have the only sound copy of the metadata, as those in use are damaged", holder));
  if (change.accept_data_loss) return {};
  return Error(Errc::denied, fmt::format("{}: {}; if it is lost, use {} with --accept-data-loss", warnings.back(),
                                         is_node ? "bring it back" : "keep it or bring it back, and see: gabion admin health",
                                         is_node ? "node give-up" : "drive replace"));
}

// The share of all objects' bytes that each drive has to store.
Result<std::map<DriveId, double>> loads_by_drive(const ClusterState& state) {
  TRY(const ring::Ring ring, ring::Ring::decode(state.ring()));
  std::map<DriveId, double> loads;
  const double of_place = 1.0 / ring.partitions() / state.data_shards();
  for (std::uint32_t partition = 0; partition < ring.partitions(); ++partition) {
    const auto row = ring.row(partition, cluster::profile_of(state).total());
    for (const ring::DriveIndex index : row) loads[ring.drives()[index].id] += of_place;
  }
  return loads;
}

// A class that follows the number of drives may spend a new drive on parity.
Result<void> warn_of_full_drives(const ClusterState& before, const ClusterState& after, const PlanFacts& facts,
                                 std::vector<std::string>& warnings) {
  constexpr double kLeastRelief = 16 * MiB;
  if (facts.full.empty()) return {};
  TRY(auto had, loads_by_drive(before));
  TRY(const auto gets, loads_by_drive(after));
  std::vector<std::string> names;
  for (const auto& [id, load] : gets) {
    const auto full = facts.full.find(id);
    if (full == facts.full.end()) continue;
    const double kept = had[id] == 0 ? 1 : load / had[id];
    const metadata::DriveInfo* const drive = cluster::find_drive(after, id);
    const double relief = static_cast<double>(full->second) * (1 - kept);
    if (drive != nullptr && relief < kLeastRelief) names.push_back(cluster::drive_name(*drive));
  }
  if (names.empty()) return {};
  std::ranges::sort(names);
  const std::size_t needed = after.data_shards() + std::min(after.parity_shards(), 1u), roomy = gets.size() - names.size();
  const std::string effect = roomy < needed ? fmt::format(", so this drive is not enough: writes need room on {}", needed) : "";
  warnings.push_back(fmt::format("{} will stay full{}: add more or larger drives, on each node that has full ones",
                                 fmt::join(names, ", "), effect));
  return {};
}

// A rebalance never ends if a drive cannot take its share.
Result<void> check_shares(const ClusterState& before, const ClusterState& after, const PlanFacts& facts) {
  TRY(auto had, loads_by_drive(before));
  TRY(auto gets, loads_by_drive(after));
  const erasure::Profile code = cluster::profile_of(after);
  const double objects = static_cast<double>(facts.facts.stored_bytes) * code.data / code.total();
  for (const auto& [id, capacity] : facts.capacities) {
    const auto share = static_cast<std::uint64_t>(objects * gets[id]);
    if (capacity == 0 || gets[id] <= had[id] || share <= capacity / 100 * kFillPercentMax) continue;
    return Error(Errc::denied, fmt::format("{} would have to store {}, and has {}",
                                           cluster::drive_name(*cluster::find_drive(after, id)),
                                           format_size(share), format_size(capacity)));
  }
  return {};
}

// Until its node reports it, a new drive has the size that its weight stands for. On a shared file system, it adds none.
void add_capacity(const ClusterState& state, const metadata::DriveInfo& fresh, PlanFacts& facts) {
  const DriveId id = DriveId::from_raw(fresh.id()).value_or(DriveId{});
  std::erase_if(facts.capacities, [&](const auto& known) { return known.first == id; });
  const auto size = static_cast<std::uint64_t>(fresh.weight() * static_cast<double>(GiB));
  const auto is_shared = [&](const auto& known) {
    const metadata::DriveInfo* const drive = cluster::find_drive(state, known.first);
    if (drive == nullptr || drive->node() != fresh.node()) return false;
    const auto whole = facts.facts.sizes.find(known.first);
    return whole != facts.facts.sizes.end() && whole->second == size && known.second < size;
  };
  facts.capacities.emplace_back(id, std::ranges::any_of(facts.capacities, is_shared) ? 0 : size);
}

bool drains(const ClusterState& before, const ClusterState& after, const Change& change) {
  const auto draining = [](const ClusterState& state) {
    return std::ranges::count_if(state.drives(), [](const metadata::DriveInfo& drive) { return drive.draining(); });
  };
  return change.kind == ChangeKind::drain_node || change.kind == ChangeKind::drain_drive || draining(after) > draining(before);
}

Result<void> check_redundancy_stays(const cluster::Plan& plan, const Change& change, std::vector<std::string>& warnings) {
  if (plan.profile_before.parity == 0 || plan.profile_after.parity != 0) return {};
  const bool is_set = change.kind == ChangeKind::set_class;
  warnings.emplace_back(is_set ? "new objects will be lost if a drive fails, and a node keeps only one copy of its metadata"
                               : "all objects and the metadata will be on one drive, and are lost if it fails");
  if (change.allow_no_redundancy) return {};
  return Error(Errc::denied, fmt::format("{}: {}, or pass --allow-no-redundancy", warnings.back(),
                                         is_set ? "choose a code with parity" : "first add a drive"),
               {.reason = std::string(kNoRedundancy)});
}

// The node is lost, so the operator may still want it out of the cluster.
void warn_of_rebuild(const ClusterState& before, const ClusterState& after, const PlanFacts& facts,
                     std::vector<std::string>& warnings) {
  const Result<void> fits = check_shares(before, after, facts);
  if (!fits) warnings.push_back(fmt::format("the rebuild may have to wait for room: {}", fits.error().message));
}

// A node finds a drive that was added only through one of those that it is configured with.
Result<void> warn_of_new_path(const ClusterState& state, const Change& change, std::vector<std::string>& warnings) {
  TRY(const DriveId id, find_drive_named(state, change.drive));
  const std::string& old = cluster::find_drive(state, id)->path();
  if (old == change.path) return {};
  warnings.push_back(fmt::format("once the old drive is removed, list {} in the node's drives in place of {}, or mount the new "
                                 "drive there", change.path, old));
  return {};
}

}  // namespace

std::uint64_t PlanFacts::capacity_of(const ClusterState& state) const {
  std::uint64_t sum = 0;
  for (const auto& [id, capacity] : capacities) {
    const metadata::DriveInfo* drive = cluster::find_drive(state, id);
    if (drive != nullptr && cluster::in_use(state, *drive)) sum += capacity;
  }
  return sum;
}

Result<PlannedChange> plan_change(const ClusterState& state, const Change& change, std::optional<metadata::DriveInfo> fresh,
                                  PlanFacts facts) {
  if (fresh) add_capacity(state, *fresh, facts);
  TRY(cluster::Change next, changed(state, change, std::move(fresh), facts));
  PlannedChange out;
  Plan& plan = out.plan;
  const ClusterState after = cluster::when_narrow(next.state);
  TRY_OK(check_last_copy(state, change, facts, plan.warnings));
  TRY_OK(check_voters(cluster::when_narrow(state), after, change, facts, plan.warnings));
  TRY_OK(check_redundancy_stays(next.plan, change, plan.warnings));
  TRY(const Outlook was, outlook_of(state, facts));
  ClusterState adapted = next.state;  // as the controller leaves it
  const auto adapts = cluster::adapt_standard(adapted, facts.facts);
  TRY(const Outlook is, outlook_of(adapts && *adapts ? adapted : next.state, facts));
  if (drains(state, after, change)) {
    TRY_OK(check_room(next.plan, fillable(is, next.plan.profile_after, facts), facts, plan.warnings));
  }
  if (change.kind == ChangeKind::give_up_node) warn_of_rebuild(state, after, facts, plan.warnings);
  if (change.kind == ChangeKind::replace_drive) TRY_OK(warn_of_new_path(state, change, plan.warnings));
  if (change.kind == ChangeKind::remove_drive) TRY_OK(check_metadata_stays(state, change, facts, plan.warnings));
  if (change.kind == ChangeKind::add_drive) TRY_OK(warn_of_full_drives(state, after, facts, plan.warnings));
  if (!facts.full.empty() && (change.kind == ChangeKind::rebalance || change.kind == ChangeKind::set_rule)) {
    plan.warnings.emplace_back("some drives are full: blocks that belong there survive less than shown, until they have room");
  }
  if (change.kind == ChangeKind::set_class) warn_of_new_class(after, change.storage_class, plan.warnings);
  if (change.kind == ChangeKind::weigh_drive) TRY_OK(check_shares(state, after, facts));
  const bool is_class = change.kind == ChangeKind::set_class;
  if (next.plan.ring_changes || is_class || change.kind == ChangeKind::set_rule) {
    warn_of_outlook(was, is, is_class ? change.storage_class : std::string(kStandardClass), facts, plan.warnings);
  }
  warn_of_class(next.plan, facts, facts.capacity_of(state), plan.warnings);
  describe_outlooks(was, is, facts, plan);
  plan.id = plan_id(change, facts.version);
  plan.summary = next.plan.summary;
  plan.changes_nothing = next.state.SerializeAsString() == state.SerializeAsString();
  plan.before.drives = static_cast<std::uint32_t>(next.plan.drives_before);
  plan.before.capacity = facts.capacity_of(state);
  plan.before.imbalance = next.plan.before.imbalance;
  plan.before.crowded_rows = next.plan.before.crowded_rows;
  plan.after.drives = static_cast<std::uint32_t>(next.plan.drives_after);
  plan.after.capacity = facts.capacity_of(after);
  plan.after.imbalance = next.plan.after.imbalance;
  plan.after.crowded_rows = next.plan.after.crowded_rows;
  plan.places_total = next.plan.places;
  plan.places_moved = next.plan.movement.moved;
  plan.places_minimum = next.plan.movement.minimum;
  plan.bytes_to_move = next.plan.bytes_to_move + is.reencoded - std::min(is.reencoded, was.reencoded);
  const std::uint64_t rate = facts.bytes_per_second * std::max<std::size_t>(1, facts.facts.workers.size());
  const bool rebuilds =
      change.kind == ChangeKind::give_up_node || (change.kind == ChangeKind::replace_drive && !drains(state, after, change));
  plan.seconds = rate == 0 ? 0 : plan.bytes_to_move * (rebuilds && facts.is_capped ? state.data_shards() : 1) / rate;
  if (plan.changes_nothing && plan.summary.empty()) plan.summary = "already in the requested state";
  out.state = std::move(next.state);
  return out;
}

}  // namespace gabion::serve
