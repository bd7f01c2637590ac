// `gabion admin upgrade`: the state of a rolling upgrade, and its last step.
#include <fmt/format.h>

#include "server/admin/cluster/cluster_documents.h"
#include "tools/admin/command_line.h"
#include "tools/admin/typed_answer.h"

namespace gabion::admin {
namespace {

// The node that answers may itself run the previous release, which sees no upgrade because it knows no newer level.
doc::Upgrade with_newer_nodes(doc::Upgrade status) {
  for (const doc::NodeProgram& node : status.nodes) {
    if (status.can_finish || node.level_max.value <= status.newest_level) continue;
    status.newest_level = node.level_max.value.value_or(0);
    status.blocked_by = fmt::format("the node that answers runs an older program than {}: upgrade it", node.name);
  }
  return status;
}

std::string upgrade_summary(const doc::Upgrade& status) {
  const std::uint64_t level = status.level, newest = status.newest_level;
  if (level >= newest) return fmt::format("Feature level {}: there is no upgrade to finish.\n", level);
  if (status.can_finish) {
    return fmt::format("Feature level {}. All nodes support level {}; run: gabion admin upgrade finish\n", level, newest);
  }
  return fmt::format("Feature level {}. Level {} has to wait: {}\n", level, newest, status.blocked_by);
}

// Absent for a node that is down, and if the check fails.
std::optional<bool> can_stop(Session& session, const doc::NodeProgram& node) {
  if (!node.up) return std::nullopt;
  const auto check = call(session, doc::kCheckStop, {}, doc::StopQuery{{node.name}});
  return check.exit == Exit::ok ? std::optional(check.value.ok) : std::nullopt;
}

int upgrade_status(Session& session) {
  auto answer = call(session, doc::kGetUpgrade);
  Table table({"NODE", "STATE", "PROGRAM", "LEVEL MAX", "CAN STOP"});
  for (std::size_t i = 0; i < answer.value.nodes.size(); ++i) {
    const doc::NodeProgram& node = answer.value.nodes[i];
    const std::optional<bool> stops = can_stop(session, node);
    if (auto* const sent = answer.body["nodes"].at(i).if_object()) (*sent)["canStop"] = doc::to_json(doc::Nullable<bool>{stops});
    table.add({node.name, node.up ? "up" : "down", or_dash(node.program.value.value_or("")), count_text(node.level_max.value),
               stops ? (*stops ? "yes" : "no") : "-"});
  }
  const int exit = session.show_table(answer, [&table](const auto&) { return table; });
  if (answer.exit == Exit::ok && !session.options.json) session.note(upgrade_summary(with_newer_nodes(answer.value)));
  return exit;
}

int upgrade_finish(Session& session) {
  const auto status = call(session, doc::kGetUpgrade);
  if (status.exit != Exit::ok) return session.fail(status);
  const bool needs_consent = status.value.can_finish && !session.options.yes;
  if (needs_consent && !session.terminal.confirm("The previous release will no longer open this cluster. Finish the upgrade?")) {
    return session.not_confirmed("the upgrade was not finished");
  }
  if (const std::string obstacle = with_newer_nodes(status.value).blocked_by; !obstacle.empty()) {
    return session.fail(Exit::refused, "the upgrade cannot be finished: " + obstacle);
  }
  return show(session, call(session, doc::kFinishUpgrade),
              [](const Session&, const doc::Upgrade& done) { return fmt::format("level\t{}\n", done.level); });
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
