#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "common/reasons.h"
#include "common/span_text.h"
#include "common/text.h"
#include "common/typed.h"
#include "server/admin/cluster/group_documents.h"
#include "tools/admin/change.h"
#include "tools/admin/commands.h"

namespace gabion::admin {
namespace {

using NodeNames = std::vector<std::string>;

Table node_table(const Session& session, const doc::NodeList& list) {
  Table table({"NODE", "STATE", "ROLES", "DOMAIN", "DRIVES", "CAPACITY", "USED", "CLUSTER", "S3", "ADMIN"});
  table.spare({"ADMIN", "S3", "ROLES"});
  for (const doc::Node& node : list.items) {
    std::string state = doc::word_of(node.state);
    if (node.state == doc::Presence::down) state += " " + span_text(node.down_seconds);
    if (node.leader) state += ", leader";
    if (node.maintenance_until) state += ", maintenance";
    table.add({node.name, state, joined(doc::to_json(node.roles).get_array(), ","), or_dash(joined(node.domain, "/")),
               fmt::format("{}/{}", node.drives_up, node.drives), size_text(session, node.capacity_bytes),
               size_text(session, node.used_bytes), node.address, node.s3_endpoint, node.admin_endpoint});
  }
  return table;
}

std::ptrdiff_t groups_with(const doc::RaftStatus& status, const NodeNames& nodes) {
  const auto is_named = [&](const doc::RaftMember& member) { return std::ranges::count(nodes, member.node) != 0; };
  return std::ranges::count_if(status.items, [&](const auto& group) { return std::ranges::any_of(group.members, is_named); });
}

// A node that has given everything away may still be about to leave the metadata's groups, and cannot be removed before.
// The nodes that stay may find damage meanwhile, which the plan of the same change then reports.
int wait_until_it_left(Session& session, const std::string& node, const NodeNames& nodes, const doc::Change& change) {
  constexpr Duration kPlanInterval = std::chrono::seconds(5);
  TimePoint planned = session.clock.now();
  const auto line = [&](const doc::RaftStatus& status) {
    const auto groups = static_cast<std::uint64_t>(groups_with(status, nodes));
    return fmt::format("{} is a member of {}", node, number_and_noun(groups, "metadata group"));
  };
  const auto end = [&](const Reply<doc::RaftStatus>& status) -> std::optional<int> {
    if (groups_with(status.value, nodes) == 0) return static_cast<int>(Exit::ok);
    if (session.clock.now() - planned < kPlanInterval) return std::nullopt;
    planned = session.clock.now();
    const Answer plan = call(session, doc::kPlanChange, {}, {change});
    return plan.reason == kNoSoundCopy ? std::optional(session.fail(plan)) : std::nullopt;
  };
  return follow(session, doc::kGetRaft, {}, node + "'s removal from the metadata groups", "gabion admin raft status", line, end);
}

using DomainNodes = std::vector<const doc::Node*>;

// The paths such as "zone-a/rack-7" that end with what was typed, with their nodes.
std::map<std::string, DomainNodes> domains_named(const std::vector<doc::Node>& nodes, std::string typed) {
  std::ranges::replace(typed, ',', '/');  // as in --domain-path
  std::map<std::string, DomainNodes> found;
  for (const doc::Node& node : nodes) {
    std::string path;
    for (const std::string& level : node.domain) {
      path += "/" + level;
      if (path.ends_with("/" + typed)) found[path.substr(1)].push_back(&node);
    }
  }
  return found;
}

// If every node has the state `skipped`, all are named, so that the server says why it rejects the request.
NodeNames names_in(const DomainNodes& nodes, doc::Presence skipped) {
  const bool skips = std::ranges::any_of(nodes, [&](const doc::Node* node) { return node->state != skipped; });
  NodeNames names;
  for (const doc::Node* const node : nodes) {
    if (!skips || node->state != skipped) names.push_back(node->name);
  }
  return names;
}

// A host name or its first label, such as that of a pod, stands for the only node with that address, and a failure domain for all
// its nodes but those in the state `skipped`. Anything else is left for the server to reject.
Result<NodeNames> nodes_meant_by(Session& session, const std::string& typed, doc::Presence skipped = doc::Presence::out) {
  const NodeNames as_typed{typed};
  if (typed.starts_with('n') && parse_u64(typed.substr(1))) return as_typed;
  NodeNames names;
  const std::vector<doc::Node> nodes = call(session, doc::kListNodes).value.items;
  for (const doc::Node& node : nodes) {
    const bool is_label = node.address.starts_with(typed + ".") && typed.find_first_not_of("0123456789.") != std::string::npos;
    if (is_label || node.address.starts_with(typed + ":")) names.push_back(node.name);
  }
  if (names.size() == 1) return names;
  const auto domains = domains_named(nodes, typed);
  if (domains.size() < 2) return domains.empty() ? as_typed : names_in(domains.begin()->second, skipped);
  return Error(Errc::invalid, fmt::format("{} failure domains are named {}; give its path, such as {}", domains.size(),
                                          printable(typed), printable(domains.begin()->first)));
}

// The audit log records the member "node".
template <class Request>
void name_nodes(Request& request, const NodeNames& nodes) {
  if (nodes.size() == 1) request.node = nodes.front();
  else request.nodes = nodes;
}

// " --domain-path DOMAIN1,DOMAIN2", with as many levels as the nodes have; empty if they have none.
std::string domain_placeholders(Session& session) {
  const std::vector<doc::Node> nodes = call(session, doc::kListNodes).value.items;
  const std::size_t levels = nodes.empty() ? 0 : nodes[0].domain.size();
  if (levels == 1) return " --domain-path DOMAIN";
  std::string out;
  for (std::size_t level = 1; level <= levels; ++level)
    out += fmt::format("{}DOMAIN{}", level == 1 ? " --domain-path " : ",", level);
  return out;
}

}  // namespace

int node_list(Session& session) { return show(session, call(session, doc::kListNodes), node_table); }

int node_add(Session& session, std::uint64_t valid_seconds) {
  const auto answer = call(session, doc::kCreateJoinToken, {}, {valid_seconds});
  std::string domain_option;
  if (answer.exit == Exit::ok) {
    domain_option = domain_placeholders(session);
    session.note(fmt::format("Run this on the new machine within {}, with its address{} and drives; the token works once:\n",
                             span_text(valid_seconds), domain_option.empty() ? "" : ", failure domain (widest level first)"));
  }
  return show(session, answer, [&](const Session&, const doc::JoinGrant& grant) {
    return fmt::format("gabion serve --join {} --token {} --cluster-listen ADDRESS:9002{} DRIVE...\n", grant.join,
                       grant.token, domain_option);
  });
}

int node_change(Session& session, Verb verb, const std::string& typed) {
  // The replacements of a lost zone may have its name, and stay.
  const auto nodes = nodes_meant_by(session, typed, verb == Verb::drain ? doc::Presence::out : doc::Presence::up);
  if (!nodes) return session.fail(Exit::usage, nodes.error().message);
  const std::string node = nodes->size() == 1 ? joined(*nodes, "") : typed;
  const std::string word = verb == Verb::drain     ? "drain"
                           : verb == Verb::undrain ? "undrain"
                           : verb == Verb::give_up ? "give-up"
                                                   : "remove";
  doc::Change change{*doc::enumerator_named<serve::ChangeKind>(word + "-node")};
  name_nodes(change, *nodes);
  std::string command = fmt::format("gabion admin node {} {}", word, node);
  if (session.options.allow_fewer_voters) {
    change.allow_fewer_voters = true;
    command += " --allow-fewer-voters";
  }
  const int ended = make_change(session, change, command);
  const bool leaves = verb == Verb::drain || verb == Verb::give_up;
  const bool waits = leaves && session.options.wait && !session.options.dry_run;
  return waits && ended == static_cast<int>(Exit::ok) ? wait_until_it_left(session, node, *nodes, change) : ended;
}

int node_maintenance(Session& session, const std::string& node, std::uint64_t seconds) {
  const auto nodes = nodes_meant_by(session, node);
  if (!nodes) return session.fail(Exit::usage, nodes.error().message);
  doc::MaintenanceRequest request{{}, seconds, {}};
  name_nodes(request, *nodes);
  return show(session, call(session, doc::kSetMaintenance, {}, request), [&](const Session&, const doc::Maintenance& window) {
    const std::string name = nodes->size() == 1 ? window.node : fmt::format("{} ({})", node, joined(*nodes, ", "));
    if (!window.until) return fmt::format("{} is not in maintenance\n", name);
    return fmt::format("{} may stop now, and is not marked out before {}\n"
                       "It raises no alarm until then. When the work is done, repeat this with --for 0.\n",
                       name, iso_date(window.until->micros));
  });
}

int node_ok_to_stop(Session& session, const std::vector<std::string>& nodes) {
  NodeNames names;
  for (const std::string& node : nodes) {
    const auto meant = nodes_meant_by(session, node);
    if (!meant) return session.fail(Exit::usage, meant.error().message);
    names.insert(names.end(), meant->begin(), meant->end());
  }
  const auto answer = call(session, doc::kCheckStop, {}, {names});
  const int shown = show(session, answer, [](const Session&, const doc::StopCheck& check) {
    std::string text = fmt::format("{} to stop {}\n", check.ok ? "ok" : "NOT ok", joined(check.nodes, ", "));
    for (const doc::StopReason& reason : check.reasons) text += fmt::format("  {}\n", reason.message);
    return text;
  });
  return shown != static_cast<int>(Exit::ok) || answer.value.ok ? shown : static_cast<int>(Exit::refused);
}

}  // namespace gabion::admin
