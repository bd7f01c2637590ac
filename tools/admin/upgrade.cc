// `gabion admin upgrade`: the state of a rolling upgrade, and its last step.
#include <fmt/format.h>

#include "tools/admin/command_line.h"

namespace gabion::admin {
namespace {

std::string upgrade_summary(const boost::json::object& status) {
  const std::uint64_t level = number_of(status, "level"), newest = number_of(status, "newestLevel");
  if (level >= newest) return fmt::format("Feature level {}: there is no upgrade to finish.\n", level);
  if (flag_of(status, "canFinish")) {
    return fmt::format("Feature level {}. All nodes support level {}; run: gabion admin upgrade finish\n", level, newest);
  }
  return fmt::format("Feature level {}. Level {} has to wait: {}\n", level, newest, text_of(status, "blockedBy"));
}

// Null for a node that is down, and while the leader runs a program that cannot tell.
void add_stop_checks(Session& session, boost::json::object& status) {
  boost::json::value* const nodes = status.if_contains("nodes");
  if (nodes == nullptr || !nodes->is_array()) return;
  for (boost::json::value& item : nodes->get_array()) {
    if (!item.is_object()) continue;
    boost::json::object& node = item.get_object();
    node["canStop"] = nullptr;
    if (!flag_of(node, "up")) continue;
    boost::json::object request;
    request["nodes"].emplace_array().emplace_back(text_of(node, "name"));
    const Answer check = session.client.post("nodes/ok-to-stop", request);
    if (check.exit == Exit::ok) node["canStop"] = flag_of(check.body, "ok");
  }
}

std::string can_stop_text(const boost::json::object& node) {
  if (!is_told(node, "canStop")) return "-";
  return flag_of(node, "canStop") ? "yes" : "no";
}

int upgrade_status(Session& session) {
  Answer answer = session.client.get("upgrade");
  add_stop_checks(session, answer.body);
  const int exit = session.show_table(answer, [](const boost::json::object& status) {
    Table table({"NODE", "STATE", "PROGRAM", "LEVEL MAX", "CAN STOP"});
    for (const auto& item : list_of(status, "nodes")) {
      if (!item.is_object()) continue;
      const auto& node = item.get_object();
      const bool up = flag_of(node, "up");
      table.add({text_of(node, "name"), up ? "up" : "down", or_dash(text_of(node, "program")),
                 up ? std::to_string(number_of(node, "levelMax")) : "-", can_stop_text(node)});
    }
    return table;
  });
  if (answer.exit == Exit::ok && !session.options.json) session.note(upgrade_summary(answer.body));
  return exit;
}

int upgrade_finish(Session& session) {
  const Answer status = session.client.get("upgrade");
  if (status.exit != Exit::ok) return session.fail(status);
  const bool needs_consent = flag_of(status.body, "canFinish") && !session.options.yes;
  if (needs_consent && !session.terminal.confirm("The previous release will no longer open this cluster. Finish the upgrade?")) {
    return session.fail(Exit::no_change, "the upgrade was not finished; pass --yes to confirm without a terminal");
  }
  if (!flag_of(status.body, "canFinish") && !text_of(status.body, "blockedBy").empty()) {
    return session.fail(Exit::refused, "the upgrade cannot be finished: " + text_of(status.body, "blockedBy"));
  }
  return session.show(session.client.post("upgrade/finish", {}),
                      [](const boost::json::object& done) { return fmt::format("level\t{}\n", number_of(done, "level")); });
}

}  // namespace

void add_upgrade_commands(CLI::App& app, Options& options, const AddVerb& verb) {
  CLI::App* parent = app.add_subcommand("upgrade", "Upgrade a cluster one node at a time");
  parent->require_subcommand(1);
  verb(parent, "status", "Show the feature level and the program of each node", upgrade_status);
  verb(parent, "finish", "Enable the new features once all nodes are upgraded; this cannot be undone", upgrade_finish)
      ->add_flag("--yes", options.yes, "do not ask for confirmation");
}

}  // namespace gabion::admin
