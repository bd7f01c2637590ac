#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "common/older_peers.h"
#include "common/span_text.h"
#include "common/text.h"
#include "common/typed.h"
#include "tools/admin/change.h"
#include "tools/admin/commands.h"

namespace gabion::admin {
namespace {

Table node_table(const Session& session, const boost::json::object& body) {
  Table table({"NODE", "STATE", "ROLES", "DOMAIN", "DRIVES", "CAPACITY", "USED", "CLUSTER", "S3", "ADMIN"});
  for (const auto& item : list_of(body, "items")) {
    if (!item.is_object()) continue;
    const auto& node = item.get_object();
    std::string state = text_of(node, "state");
    if (state == "down") state += " " + span_text(number_of(node, "downSeconds"));
    if (flag_of(node, "leader")) state += ", leader";
    if (node.contains("maintenanceUntil")) state += ", maintenance";
    const std::string domain = joined(list_of(node, "domain"), "/");
    table.add({text_of(node, "name"), state, joined(list_of(node, "roles"), ","), domain.empty() ? "-" : domain,
               fmt::format("{}/{}", number_of(node, "drivesUp"), number_of(node, "drives")),
               session.size_of(node, "capacityBytes"), session.size_of(node, "usedBytes"),
               text_of(node, "address"), text_of(node, "s3Endpoint"), text_of(node, "adminEndpoint")});
  }
  return table;
}

std::size_t groups_with(const boost::json::object& body, const boost::json::array& nodes) {
  std::size_t groups = 0;
  for (const auto& item : list_of(body, "items")) {
    if (!item.is_object()) continue;
    const auto& members = list_of(item.get_object(), "members");
    groups += std::any_of(members.begin(), members.end(), [&](const boost::json::value& member) {
      return member.is_object() && std::ranges::count(nodes, boost::json::value(text_of(member.get_object(), "node"))) != 0;
    });
  }
  return groups;
}

// A node that has given everything away may still be about to leave the metadata's groups, and cannot be removed before.
// The nodes that stay may find damage meanwhile, which the plan of the same change then reports.
int wait_until_it_left(Session& session, const std::string& node, const boost::json::array& nodes,
                       const boost::json::object& change) {
  constexpr Duration kPlanInterval = std::chrono::seconds(5);
  TimePoint planned = session.clock.now();
  Followed followed;
  followed.path = "raft";
  followed.what = node + "'s removal from the metadata groups";
  followed.command = "gabion admin raft status";
  followed.line = [&](const boost::json::object& body) {
    return fmt::format("{} is a member of {} metadata groups", node, groups_with(body, nodes));
  };
  followed.end = [&](const boost::json::object& body) -> std::optional<int> {
    if (groups_with(body, nodes) == 0) return static_cast<int>(Exit::ok);
    if (session.clock.now() - planned < kPlanInterval) return std::nullopt;
    planned = session.clock.now();
    boost::json::object request;
    request["change"] = change;
    const Answer plan = session.client.post("plans", request);
    return plan.reason == kNoSoundCopy ? std::optional(session.fail(plan)) : std::nullopt;
  };
  return follow(session, followed);
}

using DomainNodes = std::vector<const boost::json::object*>;

// The paths such as "zone-a/rack-7" that end with what was typed, with their nodes.
std::map<std::string, DomainNodes> domains_named(const boost::json::array& nodes, std::string typed) {
  std::ranges::replace(typed, ',', '/');  // as in --domain-path
  std::map<std::string, DomainNodes> found;
  for (const boost::json::value& item : nodes) {
    if (!item.is_object()) continue;
    std::string path;
    for (const boost::json::value& level : list_of(item.get_object(), "domain")) {
      path += fmt::format("/{}", level.is_string() ? std::string_view(level.get_string()) : "");
      if (path.ends_with("/" + typed)) found[path.substr(1)].push_back(&item.get_object());
    }
  }
  return found;
}

// If every node has the state `skipped`, all are named, so that the server says why it rejects the request.
boost::json::array names_in(const DomainNodes& nodes, std::string_view skipped) {
  const auto is_skipped = [&](const boost::json::object* node) { return text_of(*node, "state") == skipped; };
  const bool skips = !std::ranges::all_of(nodes, is_skipped);
  boost::json::array names;
  for (const boost::json::object* const node : nodes) {
    if (!skips || !is_skipped(node)) names.emplace_back(text_of(*node, "name"));
  }
  return names;
}

// A host name or its first label, such as that of a pod, stands for the only node with that address, and a failure domain for all
// its nodes but those in the state `skipped`. Anything else is left for the server to reject.
Result<boost::json::array> nodes_meant_by(Session& session, const std::string& typed, std::string_view skipped = "out") {
  const boost::json::array as_typed{boost::json::string(typed)};
  if (typed.starts_with('n') && parse_u64(typed.substr(1))) return as_typed;
  boost::json::array names;
  const Answer nodes = session.client.get("nodes");
  for (const boost::json::value& item : list_of(nodes.body, "items")) {
    const std::string address = item.is_object() ? text_of(item.get_object(), "address") : "";
    const bool is_label = address.starts_with(typed + ".") && typed.find_first_not_of("0123456789.") != std::string::npos;
    if (is_label || address.starts_with(typed + ":")) names.emplace_back(text_of(item.get_object(), "name"));
  }
  if (names.size() == 1) return names;
  const auto domains = domains_named(list_of(nodes.body, "items"), typed);
  if (domains.size() < 2) return domains.empty() ? as_typed : names_in(domains.begin()->second, skipped);
  return Error(Errc::invalid, fmt::format("{} failure domains are named {}; give its path, such as {}", domains.size(),
                                          printable(typed), printable(domains.begin()->first)));
}

// Earlier releases know only "node".
void name_nodes(boost::json::object& request, const boost::json::array& nodes) {
  if (nodes.size() == 1) request["node"] = nodes.front();
  else request["nodes"] = nodes;
}

// " --domain-path DOMAIN1,DOMAIN2", with as many levels as the nodes have; empty if they have none.
std::string domain_placeholders(Session& session) {
  const Answer answer = session.client.get("nodes");
  const boost::json::array& nodes = list_of(answer.body, "items");
  const std::size_t levels = nodes.empty() || !nodes[0].is_object() ? 0 : list_of(nodes[0].get_object(), "domain").size();
  if (levels == 1) return " --domain-path DOMAIN";
  std::string out;
  for (std::size_t level = 1; level <= levels; ++level)
    out += fmt::format("{}DOMAIN{}", level == 1 ? " --domain-path " : ",", level);
  return out;
}

}  // namespace

int node_list(Session& session) {
  return session.show_table(session.client.get("nodes"), [&](const auto& body) { return node_table(session, body); });
}

int node_add(Session& session, std::uint64_t valid_seconds) {
  boost::json::object body;
  body["validSeconds"] = valid_seconds;
  const Answer answer = session.client.post("cluster/tokens", body);
  std::string domain_option;
  if (answer.exit == Exit::ok) {
    domain_option = domain_placeholders(session);
    session.note(fmt::format("Run this on the new machine within {}, with its address{} and drives; the token works once:\n",
                             span_text(valid_seconds), domain_option.empty() ? "" : ", failure domain (widest level first)"));
  }
  return session.show(answer, [&](const boost::json::object& grant) {
    return fmt::format("gabion serve --join {} --token {} --cluster-listen ADDRESS:9002{} DRIVE...\n", text_of(grant, "join"),
                       text_of(grant, "token"), domain_option);
  });
}

int node_change(Session& session, Verb verb, const std::string& typed) {
  // The replacements of a lost zone may have its name, and stay.
  const auto nodes = nodes_meant_by(session, typed, verb == Verb::drain ? "out" : "up");
  if (!nodes) return session.fail(Exit::usage, nodes.error().message);
  const std::string node = nodes->size() == 1 ? joined(*nodes, "") : typed;
  const std::string word = verb == Verb::drain     ? "drain"
                           : verb == Verb::undrain ? "undrain"
                           : verb == Verb::give_up ? "give-up"
                                                   : "remove";
  boost::json::object change;
  change["kind"] = word + "-node";
  name_nodes(change, *nodes);
  std::string command = fmt::format("gabion admin node {} {}", word, node);
  if (session.options.allow_fewer_voters) {
    change["allowFewerVoters"] = true;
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
  boost::json::object request;
  name_nodes(request, *nodes);
  request["seconds"] = seconds;
  return session.show(session.client.post("nodes/maintenance", request), [&](const boost::json::object& window) {
    const std::string name = nodes->size() == 1 ? text_of(window, "node") : fmt::format("{} ({})", node, joined(*nodes, ", "));
    if (!window.contains("until")) return fmt::format("{} is not in maintenance\n", name);
    return fmt::format("{} may stop now, and is not marked out before {}\n"
                       "It raises no alarm until then. When the work is done, repeat this with --for 0.\n",
                       name, text_of(window, "until"));
  });
}

int node_ok_to_stop(Session& session, const std::vector<std::string>& nodes) {
  boost::json::object request;
  boost::json::array& names = request["nodes"].emplace_array();
  for (const std::string& node : nodes) {
    const auto meant = nodes_meant_by(session, node);
    if (!meant) return session.fail(Exit::usage, meant.error().message);
    names.insert(names.end(), meant->begin(), meant->end());
  }
  const Answer answer = session.client.post("nodes/ok-to-stop", request);
  const int shown = session.show(answer, [](const boost::json::object& check) {
    const char* const verdict = flag_of(check, "ok") ? "ok" : "NOT ok";
    std::string text = fmt::format("{} to stop {}\n", verdict, joined(list_of(check, "nodes"), ", "));
    for (const auto& reason : list_of(check, "reasons")) {
      if (reason.is_object()) text += fmt::format("  {}\n", text_of(reason.get_object(), "message"));
    }
    return text;
  });
  return shown != static_cast<int>(Exit::ok) || flag_of(answer.body, "ok") ? shown : static_cast<int>(Exit::refused);
}

}  // namespace gabion::admin
