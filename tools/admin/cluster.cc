#include <fmt/format.h>

#include "common/bytes.h"
#include "common/typed.h"
#include "tools/admin/backup_commands.h"
#include "tools/admin/change.h"
#include "tools/admin/commands.h"

namespace gabion::admin {
namespace {

std::string health_word(const std::string& health) {
  if (health == "ok") return "HEALTH_OK";
  return health == "error" ? "HEALTH_ERR" : "HEALTH_WARN";
}

std::string authority_line(const boost::json::object& body) {
  const auto& authority = object_of(body, "authority");
  if (!flag_of(authority, "changing")) return "the cluster CA has been rotated";
  return "the cluster CA is being rotated; waiting for " + joined(list_of(authority, "waitsFor"), ", ");
}

std::string problems_text(const boost::json::object& body) {
  std::string out;
  for (const auto& item : list_of(body, "problems")) {
    if (!item.is_object()) continue;
    const auto text = [&](std::string_view name) { return printable(text_of(item.get_object(), name)); };
    const std::string action = text("action").empty() ? "" : "  → " + text("action");
    out += fmt::format("{:<9} {}  {}{}\n", text("severity"), text("code"), text("message"), action);
  }
  return out;
}

std::string problem_lines(const boost::json::object& body) {
  std::string out;
  for (const auto& item : list_of(body, "problems")) {
    if (!item.is_object()) continue;
    const auto text = [&](std::string_view name) { return printable(text_of(item.get_object(), name)); };
    out += fmt::format("problem\t{}\t{}\t{}\t{}\n", text("severity"), text("code"), text("message"), text("action"));
  }
  return out;
}

std::string rule_line(const boost::json::object& body) {
  const std::string summary = text_of(object_of(object_of(body, "redundancy"), "rule"), "summary");
  return summary.empty() ? "" : fmt::format("rule      {}\n", summary);
}

std::string safety_lines(const boost::json::object& body) {
  if (!body.contains("redundancy")) return {};
  return fmt::format("safety    {}\n{}", text_of(object_of(body, "redundancy"), "summary"),
                     number_of(body, "nodes") > 1 ? rule_line(body) : "");
}

std::string status_text(const Session& session, const boost::json::object& body) {
  const auto count = [&](std::string_view name) { return number_of(body, name); };
  const auto& space = object_of(body, "capacity");
  const std::string leader = text_of(body, "leader");
  std::string out = fmt::format("cluster   {}   {}   {}/{} nodes   {}/{} drives   {}\n", text_of(body, "cluster").substr(0, 8),
                                health_word(text_of(body, "health")), count("nodesUp"), count("nodes"), count("drivesUp"),
                                count("drives"), leader.empty() ? "no leader" : "leader " + leader);
  const std::string groups = count("groups") < 2 ? "" : fmt::format("{}/{} groups led   ", count("groupsLed"), count("groups"));
  out += fmt::format("metadata  {}/{} members   {}{} buckets   about {} objects\n", count("metadataMembersUp"),
                     count("metadataMembers"), groups, count("buckets"), count("objects"));
  out += fmt::format("data      {} used of {} raw ({})   {}   ring epoch {}\n", session.size_of(space, "usedBytes"),
                     session.size_of(space, "rawBytes"), used_percent(space), text_of(body, "storageClass"), count("ringEpoch"));
  if (count("deletedObjects") != 0 || number_of(space, "reclaimableBytes") >= MiB) {
    out += fmt::format("deleted   {} objects wait for garbage collection   {} wait for compaction\n", count("deletedObjects"),
                       session.size_of(space, "reclaimableBytes"));
  }
  out += safety_lines(body);
  for (const auto& item : list_of(body, "backups")) {
    if (item.is_object()) out += fmt::format("backup    {}\n", backup_line(session, item.get_object()));
  }
  out += problems_text(body);
  for (const auto& item : list_of(body, "notices")) {
    if (!item.is_object()) continue;
    out += fmt::format("notice    {}  {}\n", text_of(item.get_object(), "code"), text_of(item.get_object(), "message"));
  }
  if (flag_of(object_of(body, "authority"), "changing")) out += fmt::format("authority {}\n", authority_line(body));
  for (const auto& item : list_of(body, "jobs")) {
    if (item.is_object()) out += fmt::format("job       {}   {}\n", job_line(session, item.get_object()),
                                             text_of(item.get_object(), "reason"));
  }
  return out;
}

// The same numbers as name and value, for scripts.
std::string status_lines(const boost::json::object& body) {
  std::string out;
  const auto add = [&](std::string_view name, const std::string& value) { out += fmt::format("{}\t{}\n", name, value); };
  for (const char* name : {"cluster", "health", "leader", "storageClass"}) add(name, text_of(body, name));
  for (const char* name : {"nodes", "nodesUp", "drives", "drivesUp", "metadataMembers", "metadataMembersUp", "groups",
                           "groupsLed", "ringEpoch", "buckets", "objects", "repairWaitingBlocks", "deletedObjects"}) {
    add(name, std::to_string(number_of(body, name)));
  }
  for (const char* name : {"rawBytes", "usedBytes", "availableBytes"}) {
    add(name, std::to_string(number_of(object_of(body, "capacity"), name)));
  }
  if (body.contains("redundancy")) {
    const auto& redundancy = object_of(body, "redundancy");
    add("redundancy", text_of(redundancy, "summary"));
    for (const char* name : {"survivesNodes", "survivesDrives", "underprotectedBytes", "lostObjects"}) {
      add(name, std::to_string(number_of(redundancy, name)));
    }
  }
  for (const auto& item : list_of(body, "backups")) {
    if (!item.is_object()) continue;
    const auto& backup = item.get_object();
    add("backup", fmt::format("{}\t{}\t{}\t{}", text_of(backup, "name"), text_of(backup, "state"),
                              number_of(backup, "lagSeconds"), or_dash(text_of(backup, "lastGoodDrill"))));
  }
  out += problem_lines(body);
  for (const auto& item : list_of(body, "notices")) {
    if (item.is_object()) add("notice", text_of(item.get_object(), "code") + "\t" + text_of(item.get_object(), "message"));
  }
  return out;
}

int show_status(Session& session, const Answer& answer) {
  return session.show(answer, [&](const boost::json::object& body) {
    return session.terminal.out_is_terminal ? status_text(session, body) : status_lines(body);
  });
}

}  // namespace

int cluster_status(Session& session) { return show_status(session, session.client.get("cluster")); }

int cluster_health(Session& session) {
  const Answer answer = session.client.get("cluster");
  const std::string health = text_of(answer.body, "health");
  const int shown = session.show(answer, [&](const boost::json::object& body) {
    if (session.terminal.out_is_terminal) return health_word(health) + "\n" + problems_text(body) + safety_lines(body);
    return fmt::format("health\t{}\n{}", health, problem_lines(body));
  });
  if (answer.exit != Exit::ok || health == "ok") return shown;
  return static_cast<int>(health == "error" ? Exit::health_error : Exit::health_warn);
}

int health_acknowledge(Session& session, const std::string& code) {
  const Answer answer = session.client.post("health/acknowledge", {{"code", code}});
  const int shown = session.show(answer, [](const boost::json::object&) { return std::string(); });
  if (answer.exit != Exit::ok) return shown;
  const bool ended = flag_of(answer.body, "ended");
  session.note(ended ? "done\n" : fmt::format("nothing to do: health does not report {}\n", code));
  return ended ? shown : static_cast<int>(Exit::no_change);
}

int cluster_init(Session& session, const std::string& listen) {
  boost::json::object body;
  if (!listen.empty()) body["listen"] = listen;
  const Answer answer = session.client.post("cluster/init", body);
  if (answer.exit == Exit::ok) session.note("cluster initialized; add nodes with: gabion admin node add\n");
  return show_status(session, answer);
}

int cluster_rotate_authority(Session& session) {
  const Answer answer = session.client.post("cluster/authority", {});
  if (answer.exit != Exit::ok || !session.options.wait) return show_status(session, answer);
  Followed followed;
  followed.path = "cluster";
  followed.what = "the CA rotation";
  followed.command = "gabion admin cluster status";
  followed.line = authority_line;
  followed.end = [&session](const boost::json::object& body) -> std::optional<int> {
    if (flag_of(object_of(body, "authority"), "changing")) return std::nullopt;
    if (session.options.json) session.terminal.out(boost::json::serialize(body) + "\n");
    session.note(authority_line(body) + "\n");
    return static_cast<int>(Exit::ok);
  };
  return follow(session, followed);
}

int cluster_survive(Session& session, const std::string& level) {
  if (!level.empty()) {
    return make_change(session, {{"kind", "set-rule"}, {"rule", level}}, "gabion admin cluster survive " + level);
  }
  const Answer answer = session.client.get("cluster");
  if (answer.exit == Exit::ok && !object_of(answer.body, "redundancy").contains("rule")) {
    return session.fail(Exit::refused, "the cluster's leader runs an earlier release, which has no such rule: upgrade it first");
  }
  return session.show(answer, [&](const boost::json::object& body) {
    const auto& redundancy = object_of(body, "redundancy");
    const auto& rule = object_of(redundancy, "rule");
    if (!session.terminal.out_is_terminal) {
      return fmt::format("level\t{}\nautomatic\t{}\nmet\t{}\ndata\t{}\nmetadata\t{}\n", text_of(rule, "level"),
                         flag_of(rule, "automatic"), flag_of(rule, "met"), text_of(redundancy, "data"),
                         text_of(redundancy, "metadata"));
    }
    return fmt::format("{}data      {}\nmetadata  {}\n", rule_line(body), text_of(redundancy, "data"),
                       text_of(redundancy, "metadata"));
  });
}

int cluster_token(Session& session, std::uint64_t valid_seconds) {
  boost::json::object body;
  body["validSeconds"] = valid_seconds;
  return session.show(session.client.post("cluster/tokens", body),
                      [](const boost::json::object& grant) { return text_of(grant, "token") + "\n"; });
}

}  // namespace gabion::admin
