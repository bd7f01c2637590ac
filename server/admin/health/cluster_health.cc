#include "server/admin/health/cluster_health.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

#include "common/span_text.h"
#include "common/text.h"
#include "common/typed.h"
#include "server/admin/health/data_health.h"
#include "server/admin/health/domains.h"
#include "server/admin/health/node_health.h"
#include "server/cluster/drive_quorum.h"

namespace gabion::serve {
namespace {

constexpr std::uint64_t kNearlyFullPercent = 90;

bool node_up(const ClusterView& view, NodeId id) {
  const auto node = std::find_if(view.nodes.begin(), view.nodes.end(), [&](const NodeView& n) { return n.id == id; });
  return node != view.nodes.end() && node->up;
}

void leader_problems(const ClusterView& view, std::vector<Problem>& out) {
  for (const RaftGroupView& group : view.groups) {
    if (!group.lost) continue;
    out.push_back({Health::error, "GROUP_WITHOUT_LEADER",
                   fmt::format("metadata group {} has no leader: its keys cannot be read or written", group.group),
                   "start the metadata nodes that are down"});
  }
}

// Voters of a group, or of what the roles say where no group tells. One that has nothing of the group yet is no help to it.
struct Voters {
  std::uint32_t group = 0;
  unsigned all = 0, up = 0;
  unsigned may_fail() const { return up > all / 2 ? up - all / 2 - 1 : 0; }
};

std::vector<Voters> voters_of(const ClusterView& view) {
  std::vector<Voters> out;
  for (const RaftGroupView& group : view.groups) {
    Voters voters;
    voters.group = group.group;
    for (const RaftMemberView& member : group.members) {
      if (member.role != RaftRole::voter) continue;
      ++voters.all;
      voters.up += node_up(view, member.node) && member.matched != 0 ? 1 : 0;
    }
    if (voters.all != 0) out.push_back(voters);
  }
  if (!out.empty()) return out;
  Voters roles;
  for (const NodeView& node : view.nodes) {
    roles.all += node.metadata ? 1 : 0;
    roles.up += node.metadata && node.up ? 1 : 0;
  }
  out.push_back(roles);
  return out;
}

const RaftMemberView* member_in(const RaftGroupView& group, NodeId node) {
  const auto found = std::ranges::find(group.members, node, &RaftMemberView::node);
  return found == group.members.end() ? nullptr : &*found;
}

std::string two_members_text(const ClusterView& view) {
  std::vector<NodeId> voters, others;
  for (const NodeView& node : view.nodes) {
    const auto votes = [&](const RaftGroupView& group) {
      const RaftMemberView* const member = member_in(group, node.id);
      return member != nullptr && member->role == RaftRole::voter;
    };
    if (node.metadata) (std::ranges::any_of(view.groups, votes) ? voters : others).push_back(node.id);
  }
  if (voters.size() != 1) return "with two metadata nodes, a single failure loses quorum";
  const bool has_copy = std::ranges::all_of(view.groups, [&](const RaftGroupView& group) {
    const RaftMemberView* const member = member_in(group, others[0]);
    return member != nullptr && member->matched.value_or(0) != 0;
  });
  const char* const copy = has_copy ? "keeps a copy, from which `gabion recover-metadata` can continue without the latest changes"
                                    : "has no current copy of the metadata";
  return fmt::format("the cluster stops without {0}, its only voter; {1} {2}", to_string(voters[0]), to_string(others[0]), copy);
}

void metadata_problems(const ClusterView& view, std::vector<Problem>& out) {
  const auto groups = voters_of(view);
  const auto less = [](const Voters& a, const Voters& b) { return a.may_fail() < b.may_fail(); };
  const auto worst = std::min_element(groups.begin(), groups.end(), less);
  const auto degraded = std::count_if(groups.begin(), groups.end(), [](const Voters& v) { return v.up < v.all; });
  std::string action = "start the metadata nodes that are down";
  for (const NodeView& node : view.nodes) {
    if (!node.metadata_failed) continue;
    action += fmt::format("; the replicas of {} have failed: read its log, and restart it", to_string(node.id));
  }
  if (worst->all > 1 && worst->up < worst->all) {
    const std::string where = groups.size() == 1 ? "" : fmt::format(" in {} of {} groups", degraded, groups.size());
    out.push_back({Health::warn, "METADATA_DEGRADED",
                   fmt::format("{} of {} metadata nodes are up{}; further failures tolerated: {}", worst->up,
                               worst->all, where, worst->may_fail()),
                   action});
  }
  const auto members = std::count_if(view.nodes.begin(), view.nodes.end(), [](const NodeView& n) { return n.metadata; });
  if (members == 2) {
    out.push_back({Health::warn, "METADATA_TWO_MEMBERS", two_members_text(view),
                   "add a third node with the metadata role: gabion admin node add"});
  }
}

// For the message of a node or drive that is down.
std::string_view effect_on_writes(const ClusterView& view) {
  const auto takes_shards = [](const DriveView& drive) { return drive.up && !drive.out && !drive.metadata_only; };
  const auto up = std::ranges::count_if(view.drives, takes_shards);
  // A block is written if it survives the loss of one more drive, so each drive may take as many shards as there is parity.
  const bool rejects = up == 0 || (view.parity_shards != 0 && (up - 1) * view.parity_shards < view.data_shards);
  const bool has_one_copy = view.nodes.size() == 1 && view.nodes.front().metadata_copies == 1;
  const auto has_failed = [](const DriveView& drive) { return !drive.up && !drive.rebuilding_index; };
  DriveQuorum quorum{{}, view.parity_shards};
  for (const DriveView& drive : view.drives) {
    if (!drive.out && !drive.draining && !drive.metadata_only) quorum.drives.push_back(drive.id);
  }
  const auto is_up = [&](const DriveId& id) { return !has_failed(*std::ranges::find(view.drives, id, &DriveView::id)); };
  const bool lacks_quorum =
      view.nodes.size() == 1 && view.parity_shards != 0 && quorum.drives.size() > 1 && !quorum.may_store(is_up);
  const bool lacks_copy = rejects && has_one_copy && std::ranges::any_of(view.drives, has_failed);
  if (lacks_copy || lacks_quorum) return ": too few drives are up, so no objects can be written";
  return rejects ? ": too few drives are up, so only inline objects can be written" : "";
}

Health severity_of_outage(const ClusterView& view) { return effect_on_writes(view).empty() ? Health::warn : Health::error; }

// For the action of a drive that is down: with fewer drives, the storage class becomes narrower.
std::string way_back_to_writes(const ClusterView& view, const DriveView& drive) {
  if (effect_on_writes(view).empty() || view.parity_shards == 0 || drive.metadata_only) return {};
  return fmt::format("; to write again without it: gabion admin drive drain {}", drive.name);
}

void node_problems(const ClusterView& view, std::vector<Problem>& out) {
  for (const NodeView& node : view.nodes) {
    if (node.unreachable && (!node.out || node.awaited)) continue;  // NODE_UNREACHABLE
    const std::string name = to_string(node.id);
    if (node.out) {
      out.push_back({Health::warn, "NODE_OUT", fmt::format("{} was marked out{}", name, place_of_node(node)),
                     node.awaited ? "start it, and it is taken back; if it is permanently lost: gabion admin node remove " + name
                                  : fmt::format("if it is permanently lost: gabion admin node remove {0}; "
                                                "if it is back: gabion admin node undrain {0}",
                                                name),
                     name});
    }
    if (node.out || node.up) continue;
    const std::string window = node.maintenance_until == 0 ? "" : ", in maintenance until " + iso_date(node.maintenance_until);
    out.push_back({severity_of_outage(view), "NODE_DOWN",
                   fmt::format("{} is down for {}{}{}{}", name, span_text(node.down_seconds), place_of_node(node), window,
                               effect_on_writes(view)),
                   "start it; if it is permanently lost: gabion admin node give-up " + name, name});
  }
}

// They come before the problems that they cause, and are as severe as those.
void prepend_domain_problems(const ClusterView& view, std::vector<Problem>& out) {
  const bool stops_service = std::ranges::any_of(out, [](const Problem& problem) {
    const bool is_effect =
        problem.code == "NODE_DOWN" || problem.code == "DATA_UNAVAILABLE" || problem.code == "GROUP_WITHOUT_LEADER";
    return is_effect && problem.severity == Health::error;
  });
  auto next = out.begin();
  for (const WholeDomain& domain : whole_domains(view.nodes, is_off)) {
    const bool is_planned = std::ranges::all_of(domain.nodes, [](const NodeView* node) { return node->maintenance_until != 0; });
    std::string action = is_planned ? "start its nodes when you are done" : "check its power and network, and start its nodes";
    if (!is_planned && domain.nodes.size() > 1) {
      action += "; if it is permanently lost, add its replacement, and then: gabion admin node give-up " + domain.name;
    }
    // Giving up one of its nodes would wait for the others.
    for (Problem& problem : out) {
      const auto is_subject = [&](const NodeView* node) { return to_string(node->id) == problem.subject; };
      const bool is_part = problem.code == "NODE_DOWN" && std::ranges::any_of(domain.nodes, is_subject);
      if (is_part && domain.nodes.size() > 1) problem.action = "start it, like the rest of " + domain.name;
    }
    next = std::next(out.insert(next, {stops_service ? Health::error : Health::warn, "DOMAIN_DOWN",
                                       fmt::format("{} is down: {}", domain.name, domain.addresses()), std::move(action),
                                       domain.name}));
  }
}

void integrity_problems(const ClusterView& view, std::vector<Problem>& out) {
  for (const NodeView& node : view.nodes) {
    if (node.foreign_rows == 0) continue;
    out.push_back({Health::error, "METADATA_MISMATCH",
                   fmt::format("the metadata store of {} returned {} rows that belong to other keys; none was used",
                               to_string(node.id), node.foreign_rows),
                   "check the node's memory and drives, restart it, and run: gabion admin scrub start --deep; "
                   "then: gabion admin health acknowledge METADATA_MISMATCH"});
  }
}

void master_key_problems(const ClusterView& view, std::vector<Problem>& out) {
  for (const NodeView& node : view.nodes) {
    if (node.key_missing) {
      out.push_back({Health::warn, "MASTER_KEY_MISSING",
                     fmt::format("{} would not start again: its master key file no longer has the key", to_string(node.id)),
                     "do not restart; put the current key into the file. If no copy is left, run gabion admin cluster "
                     "rotate-master-key --key-file NEW --wait, and make NEW the node's key file"});
    }
    if (!node.vault_failing) continue;
    out.push_back({Health::warn, "VAULT_FAILING",
                   fmt::format("{} would be sealed after a restart: Vault does not decrypt its master key", to_string(node.id)),
                   "check the node's log; restore Vault, or replace the node's token or secret ID"});
  }
}

void audit_problems(const ClusterView& view, std::vector<Problem>& out) {
  for (const NodeView& node : view.nodes) {
    if (node.audit_failing) {
      out.push_back({Health::warn, "AUDIT_FAILING", fmt::format("{} cannot write its audit log", to_string(node.id)),
                     "check the node's log; free up space, or set audit.directory"});
    }
    if (node.audit_lost != 0) {
      out.push_back({Health::warn, "AUDIT_LOST",
                     fmt::format("the audit log of {} has a gap", to_string(node.id)),
                     "gabion admin audit verify shows where; then: gabion admin health acknowledge AUDIT_LOST"});
    }
  }
}

void clock_problems(const ClusterView& view, std::vector<Problem>& out) {
  for (const NodeView& node : view.nodes) {
    if (node.clock_ahead == 0) continue;
    const auto seconds = static_cast<std::uint64_t>(std::abs(node.clock_ahead) / 1'000'000);
    out.push_back({Health::warn, "CLOCK_WRONG",
                   fmt::format("the clock of {} is {} {}; the node uses cluster time instead", to_string(node.id),
                               span_text(seconds), node.clock_ahead > 0 ? "fast" : "slow"),
                   "enable time synchronization: systemctl enable --now systemd-timesyncd"});
  }
}

void drive_problems(const ClusterView& view, std::vector<Problem>& out) {
  for (const DriveView& drive : view.drives) {
    const bool node_out = std::ranges::any_of(view.nodes, [&](const NodeView& n) { return n.id == drive.node && n.out; });
    if (drive.out && !drive.replaced && !node_out) {
      out.push_back({Health::warn, "DRIVE_OUT", fmt::format("{} ({}) was marked out", drive.name, drive.path),
                     fmt::format("replace it: gabion admin drive replace {0} --with PATH; or: gabion admin drive remove {0}; "
                                 "if it is back: gabion admin drive undrain {0}",
                                 drive.name),
                     drive.name});
    }
    if (drive.out) continue;
    if (drive.up && drive.incomplete) {
      out.push_back(
          {Health::warn, "DRIVE_INCOMPLETE",
           fmt::format("{} may lack shards; its node checks it ({}% done) and rebuilds them", drive.name, drive.percent_done), "",
           drive.name, Ends::by_itself});
    }
    if (drive.rebuilding_index) {
      out.push_back({severity_of_outage(view), "DRIVE_INCOMPLETE",
                     fmt::format("{} ({}) is not used until its index is rebuilt ({}% done){}", drive.name, drive.path,
                                 drive.percent_done, effect_on_writes(view)),
                     "", drive.name, Ends::by_itself});
    } else if (!drive.up && node_up(view, drive.node)) {  // a node that is down explains its drives
      const std::string reason = drive.reason.empty() ? "" : " (" + drive.reason + ")";
      out.push_back({severity_of_outage(view), "DRIVE_DOWN",
                     fmt::format("{} ({}) is down{}{}", drive.name, drive.path, effect_on_writes(view), reason),
                     fmt::format("if it is read-only or not mounted, correct that, and restart the node if it stays down; "
                                 "otherwise replace it: gabion admin drive replace {} --with PATH{}",
                                 drive.name, way_back_to_writes(view, drive)),
                     drive.name});
    }
    const std::uint64_t used = drive.metadata_only ? drive.metadata : drive.used;
    if (drive.up && drive.capacity != 0 && used >= drive.capacity / 100 * kNearlyFullPercent) {
      out.push_back({Health::warn, "DRIVE_NEARLY_FULL",
                     fmt::format("{} is {}% full", drive.name, used / std::max<std::uint64_t>(1, drive.capacity / 100)),
                     "add drives or nodes, or delete data", drive.name});
    }
  }
}

void job_problems(const ClusterView& view, std::vector<Problem>& out) {
  if (view.repair.paused) {
    out.push_back({Health::warn, "REPAIR_PAUSED", "repair, rebalance and scrub are paused by an operator",
                   "resume them: gabion admin repair resume"});
  }
  for (const JobView& job : view.jobs) {
    constexpr std::uint64_t kSecondsPerDay = 86'400, kSlowJobDays = 7;
    if (job.seconds_left > kSlowJobDays * kSecondsPerDay) {
      out.push_back({Health::warn, "JOB_SLOW",
                     fmt::format("J-{} needs about {} more days", job.id, *job.seconds_left / kSecondsPerDay),
                     "let it run at full speed, which slows down clients: gabion admin repair set-rate max"});
    }
    // A later job of the same kind has looked at everything again. An ordinary scrub does not repeat a deep one.
    const bool repeated = std::any_of(view.jobs.begin(), view.jobs.end(), [&](const JobView& later) {
      return later.id > job.id && later.kind == job.kind && later.state == JobState::done && (later.deep || !job.deep);
    });
    if (job.failed_blocks == 0 || repeated) continue;
    const std::string what = job.findings ? fmt::format("J-{}: {}", job.id, findings_text(*job.findings))
                                          : fmt::format("J-{} failed on {} {}", job.id, job.failed_blocks,
                                                        job.kind == JobKind::orphans ? "drives" : "blocks");
    out.push_back({Health::warn, "JOB_FAILED_BLOCKS", what,
                   fmt::format("see: gabion admin job show J-{}", job.id)});
  }
  const auto moving = std::ranges::find(view.jobs.rbegin(), view.jobs.rend(), JobKind::rebalance, &JobView::kind);
  if (moving != view.jobs.rend() && moving->state == JobState::cancelled && !view.ring.previous_epochs.empty()) {
    out.push_back({Health::warn, "REBALANCE_STOPPED",
                   fmt::format("J-{} was cancelled before all shards were moved or rebuilt", moving->id),
                   "start it again: gabion admin ring rebalance"});
  }
  if (moving != view.jobs.rend() && moving->state == JobState::paused) {
    out.push_back({Health::warn, "REBALANCE_STOPPED", fmt::format("J-{} is paused: no shards are moved or rebuilt", moving->id),
                   fmt::format("resume it: gabion admin job resume J-{}", moving->id)});
  }
  if (view.repair.waiting_blocks != 0) {
    out.push_back({Health::warn, "REPAIR_WAITING",
                   fmt::format("{} {} for repair", view.repair.waiting_blocks,
                               view.repair.waiting_blocks == 1 ? "block waits" : "blocks wait"), "", "",
                   Ends::by_itself});
  }
}

void authority_problems(const ClusterView& view, std::vector<Problem>& out) {
  if (!view.authority.due || view.authority.changing) return;
  out.push_back({Health::warn, "AUTHORITY_EXPIRES", "the cluster CA has passed two thirds of its lifetime",
                 "rotate it: gabion admin cluster rotate-authority"});
}

std::vector<Problem> errors_first(const std::vector<Problem>& found) {
  std::vector<Problem> out;
  for (const Health severity : {Health::error, Health::warn}) {
    std::copy_if(found.begin(), found.end(), std::back_inserter(out), [&](const Problem& p) { return p.severity == severity; });
  }
  return out;
}

}  // namespace

std::vector<Problem> problems(const ClusterView& view) {
  std::vector<Problem> out;
  data_problems(view, out);
  integrity_problems(view, out);
  leader_problems(view, out);
  metadata_problems(view, out);
  node_problems(view, out);
  drive_problems(view, out);
  audit_problems(view, out);
  master_key_problems(view, out);
  for (const NodeView& node : view.nodes) {
    out.insert(out.end(), node.certificate_problems.begin(), node.certificate_problems.end());
  }
  clock_problems(view, out);
  job_problems(view, out);
  authority_problems(view, out);
  add_voter_and_space_problems(view, out);
  out.insert(out.end(), view.reported.begin(), view.reported.end());
  prepend_domain_problems(view, out);
  return errors_first(out);
}

Health health(const std::vector<Problem>& problems) {
  return problems.empty() ? Health::ok : problems.front().severity;
}

}  // namespace gabion::serve
