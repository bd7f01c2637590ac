#include <fmt/format.h>

#include <algorithm>

#include "common/span_text.h"
#include "common/text.h"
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

std::size_t groups_with(const boost::json::object& body, const std::string& node) {
  std::size_t groups = 0;
  for (const auto& item : list_of(body, "items")) {
    if (!item.is_object()) continue;
    const auto& members = list_of(item.get_object(), "members");
    groups += std::any_of(members.begin(), members.end(), [&](const boost::json::value& member) {
      return member.is_object() && text_of(member.get_object(), "node") == node;
    });
  }
  return groups;
}

// A node that has given everything away may still be about to leave the metadata's groups, and cannot be removed before.
// The nodes that stay may find damage meanwhile, which the plan of the same change then reports.
int wait_until_it_left(Session& session, const std::string& node, const boost::json::object& change) {
  constexpr Duration kPlanInterval = std::chrono::seconds(5);
  TimePoint planned = session.clock.now();
  Followed followed;
  followed.path = "raft";
  followed.what = node + "'s removal from the metadata groups";
  followed.command = "gabion admin raft status";
  followed.line = [node](const boost::json::object& body) {
    return fmt::format("{} is a member of {} metadata groups", node, groups_with(body, node));
  };
  followed.end = [&](const boost::json::object& body) -> std::optional<int> {
    if (groups_with(body, node) == 0) return static_cast<int>(Exit::ok);
    if (session.clock.now() - planned < kPlanInterval) return std::nullopt;
    planned = session.clock.now();
    boost::json::object request;
    request["change"] = change;
    const Answer plan = session.client.post("plans", request);
    const bool is_blocked = plan.exit == Exit::refused && plan.message.starts_with("no sound copy");
    return is_blocked ? std::optional(session.fail(plan)) : std::nullopt;
  };
  return follow(session, followed);
}

// A host name or its first label, such as that of a pod, stands for the only node with that address.
std::string node_meant_by(Session& session, const std::string& typed) {
  if (typed.starts_with('n') && parse_u64(typed.substr(1))) return typed;
  std::vector<std::string> names;
  const Answer nodes = session.client.get("nodes");
  for (const boost::json::value& item : list_of(nodes.body, "items")) {
    const std::string address = item.is_object() ? text_of(item.get_object(), "address") : "";
    const bool is_label = address.starts_with(typed + ".") && typed.find_first_not_of("0123456789.") != std::string::npos;
    if (is_label || address.starts_with(typed + ":")) names.push_back(text_of(item.get_object(), "name"));
  }
  return names.size() == 1 ? names.front() : typed;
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
  const std::string node = node_meant_by(session, typed);
  const std::string word = verb == Verb::drain     ? "drain"
                           : verb == Verb::undrain ? "undrain"
                           : verb == Verb::give_up ? "give-up"
                                                   : "remove";
  boost::json::object change;
  change["kind"] = word + "-node";
  change["node"] = node;
  std::string command = fmt::format("gabion admin node {} {}", word, node);
  if (session.options.allow_fewer_voters) {
    change["allowFewerVoters"] = true;
    command += " --allow-fewer-voters";
  }
  const int ended = make_change(session, change, command);
  const bool leaves = verb == Verb::drain || verb == Verb::give_up;
  const bool waits = leaves && session.options.wait && !session.options.dry_run;
  return waits && ended == static_cast<int>(Exit::ok) ? wait_until_it_left(session, node, change) : ended;
}

int node_maintenance(Session& session, const std::string& node, std::uint64_t seconds) {
  boost::json::object request;
  request["node"] = node_meant_by(session, node);
  request["seconds"] = seconds;
  return session.show(session.client.post("nodes/maintenance", request), [](const boost::json::object& window) {
    if (!window.contains("until")) return fmt::format("{} is not in maintenance\n", text_of(window, "node"));
    return fmt::format("{} may stop now, and is not marked out before {}\n"
                       "It raises no alarm until then. When the work is done, repeat this with --for 0.\n",
                       text_of(window, "node"), text_of(window, "until"));
  });
}

int node_ok_to_stop(Session& session, const std::vector<std::string>& nodes) {
  boost::json::object request;
  boost::json::array& names = request["nodes"].emplace_array();
  for (const std::string& node : nodes) names.emplace_back(node_meant_by(session, node));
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
