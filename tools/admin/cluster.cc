#include <fmt/format.h>

#include <algorithm>

#include "common/span_text.h"
#include "common/bytes.h"
#include "common/typed.h"
#include "server/admin/health/health_documents.h"
#include "tools/admin/change.h"
#include "tools/admin/commands.h"

namespace gabion::admin {
namespace {

using serve::Health;

std::string health_word(Health health) {
  if (health == Health::ok) return "HEALTH_OK";
  return health == Health::error ? "HEALTH_ERR" : "HEALTH_WARN";
}

bool is_rotating(const doc::ClusterStatus& status) { return status.authority && status.authority->changing; }

std::string authority_line(const doc::ClusterStatus& status) {
  if (!is_rotating(status)) return "the cluster CA has been rotated";
  return "the cluster CA is being rotated; waiting for " + joined(status.authority->waits_for, ", ");
}

std::string problems_text(const doc::ClusterStatus& status) {
  std::string out;
  for (const doc::Problem& problem : status.problems) {
    out += fmt::format("{:<9} {}  {}{}\n", doc::word_of(problem.severity), printable(problem.code), printable(problem.message),
                       problem.action.empty() ? "" : "  → " + printable(problem.action));
  }
  return out;
}

std::string problem_lines(const doc::ClusterStatus& status) {
  std::string out;
  for (const doc::Problem& problem : status.problems) {
    out += fmt::format("problem\t{}\t{}\t{}\t{}\n", doc::word_of(problem.severity), printable(problem.code),
                       printable(problem.message), printable(problem.action));
  }
  return out;
}

std::string rule_line(const doc::Redundancy& redundancy) {
  return redundancy.rule ? fmt::format("rule      {}\n", redundancy.rule->summary) : "";
}

std::string notice_line(const doc::Notice& notice) { return fmt::format("notice    {}  {}\n", notice.code, notice.message); }

std::string upgrade_line(const doc::ClusterStatus& status) {
  const auto notice = std::ranges::find(status.notices, std::string_view(doc::kUpgradeUnfinished), &doc::Notice::code);
  return notice == status.notices.end() ? "" : notice_line(*notice);
}

std::string safety_lines(const doc::ClusterStatus& status) {
  if (status.redundancy.summary.empty()) return {};
  if (status.drives == 1 && status.redundancy.known && status.redundancy.readable) {
    return "safety    no object survives the loss of the only drive\n";
  }
  return fmt::format("safety    {}\n{}", status.redundancy.summary, status.nodes > 1 ? rule_line(status.redundancy) : "");
}

std::string status_text(const Session& session, const doc::ClusterStatus& status) {
  const doc::Space& space = status.capacity;
  std::string out = fmt::format("cluster   {}   {}   {}/{} nodes   {}/{} drives   {}\n", status.cluster.substr(0, 8),
                                health_word(status.health), status.nodes_up, status.nodes, status.drives_up, status.drives,
                                status.leader.empty() ? "no leader" : "leader " + status.leader);
  const std::string groups = status.groups < 2 ? "" : fmt::format("{}/{} groups led   ", status.groups_led, status.groups);
  out += fmt::format("metadata  {}/{} nodes   {}{}   about {}\n", status.metadata_members_up, status.metadata_members, groups,
                     number_and_noun(status.buckets, "bucket"), number_and_noun(status.objects, "object"));
  out += fmt::format("data      {} used of {} raw ({})   {}   ring epoch {}\n", size_text(session, space.used_bytes),
                     size_text(session, space.raw_bytes), used_percent(space), status.storage_class, status.ring_epoch);
  if (status.deleted_objects != 0 || space.reclaimable_bytes.value.value_or(0) >= MiB) {
    out += fmt::format("deleted   {} waiting for garbage collection   {} waiting for compaction\n",
                       number_and_noun(status.deleted_objects, "object"), size_text(session, space.reclaimable_bytes));
  }
  out += safety_lines(status);
  if (status.exposure) out += fmt::format("theft     {}\n", printable(*status.exposure));
  for (const doc::BackupSummary& backup : status.backups.value_or(std::vector<doc::BackupSummary>())) {
    const auto& drill = backup.last_good_drill;
    out += fmt::format("backup    {}   {}   {}   {}\n", backup.name, backup.state,
                       backup.protected_until ? "lag " + span_text(backup.lag_seconds) : "first pass not complete",
                       drill ? "last good drill " + ago(drill, session.clock.wall()) : "no good drill yet");
  }
  out += problems_text(status);
  for (const doc::Notice& notice : status.notices) out += notice_line(notice);
  if (is_rotating(status)) out += fmt::format("authority {}\n", authority_line(status));
  for (const doc::Job& job : status.jobs) out += fmt::format("job       {}   {}\n", job_line(session, job), job.reason);
  return out;
}

// The same numbers as name and value, for scripts.
std::string status_lines(const doc::ClusterStatus& status) {
  std::string out;
  const auto add = [&](std::string_view name, const auto& value) { out += fmt::format("{}\t{}\n", name, value); };
  const auto add_all = [&](std::initializer_list<std::pair<const char*, std::uint64_t>> numbers) {
    for (const auto& [name, number] : numbers) add(name, number);
  };
  out += fmt::format("cluster\t{}\nhealth\t{}\nleader\t{}\nstorageClass\t{}\n", status.cluster, doc::word_of(status.health),
                     status.leader, status.storage_class);
  const doc::Space& space = status.capacity;
  add_all({{"nodes", status.nodes}, {"nodesUp", status.nodes_up}, {"drives", status.drives}, {"drivesUp", status.drives_up},
           {"metadataMembers", status.metadata_members}, {"metadataMembersUp", status.metadata_members_up},
           {"groups", status.groups}, {"groupsLed", status.groups_led}, {"ringEpoch", status.ring_epoch},
           {"buckets", status.buckets}, {"objects", status.objects}, {"repairWaitingBlocks", status.repair_waiting_blocks},
           {"deletedObjects", status.deleted_objects}, {"rawBytes", space.raw_bytes.value.value_or(0)},
           {"usedBytes", space.used_bytes.value.value_or(0)}, {"availableBytes", space.available_bytes.value.value_or(0)}});
  if (const doc::Redundancy& redundancy = status.redundancy; !redundancy.summary.empty()) {
    add("redundancy", redundancy.summary);
    add("survivesNodes", redundancy.survives_nodes);
    add("survivesDrives", redundancy.survives_drives);
    if (redundancy.survives_devices) add("survivesDevices", *redundancy.survives_devices);
    add_all({{"underprotectedBytes", redundancy.underprotected_bytes}, {"lostObjects", redundancy.lost_objects}});
  }
  if (status.exposure) add("exposure", printable(*status.exposure));
  for (const doc::BackupSummary& backup : status.backups.value_or(std::vector<doc::BackupSummary>())) {
    add("backup", fmt::format("{}\t{}\t{}\t{}", backup.name, backup.state, backup.lag_seconds,
                              backup.last_good_drill ? iso_date(backup.last_good_drill->micros) : "-"));
  }
  out += problem_lines(status);
  for (const doc::Notice& notice : status.notices) add("notice", notice.code + "\t" + notice.message);
  return out;
}

int show_status(Session& session, const Reply<doc::ClusterStatus>& answer) {
  return show(session, answer, [](const Session& s, const doc::ClusterStatus& status) {
    return s.terminal.out_is_terminal ? status_text(s, status) : status_lines(status);
  });
}

}  // namespace

int cluster_status(Session& session) { return show_status(session, call(session, doc::kGetCluster)); }

int cluster_health(Session& session) {
  const auto answer = call(session, doc::kGetCluster);
  const Health health = answer.value.health;
  const int shown = show(session, answer, [&](const Session& s, const doc::ClusterStatus& status) {
    if (s.terminal.out_is_terminal) {
      return health_word(health) + "\n" + problems_text(status) + safety_lines(status) + upgrade_line(status);
    }
    return fmt::format("health\t{}\n{}", doc::word_of(health), problem_lines(status));
  });
  if (answer.exit != Exit::ok || health == Health::ok) return shown;
  return static_cast<int>(health == Health::error ? Exit::health_error : Exit::health_warn);
}

int health_acknowledge(Session& session, const std::string& code) {
  const auto answer = call(session, doc::kAcknowledgeProblem, {}, {code});
  const int shown = session.show(answer, [](const boost::json::object&) { return std::string(); });
  if (answer.exit != Exit::ok) return shown;
  const bool ended = answer.value.ended;
  session.note(ended ? "done\n" : fmt::format("nothing to do: health does not report {}\n", code));
  return ended ? shown : static_cast<int>(Exit::no_change);
}

int cluster_init(Session& session, const std::string& listen) {
  const auto answer = call(session, doc::kInitCluster, {}, {doc::text_if_set(listen)});
  if (answer.exit == Exit::ok) session.note("cluster initialized; add nodes with: gabion admin node add\n");
  return show_status(session, answer);
}

int cluster_rotate_authority(Session& session) {
  const auto answer = call(session, doc::kRotateAuthority);
  if (answer.exit != Exit::ok || !session.options.wait) return show_status(session, answer);
  const auto end = [&session](const Reply<doc::ClusterStatus>& now) -> std::optional<int> {
    if (is_rotating(now.value)) return std::nullopt;
    if (session.options.json) session.terminal.out(boost::json::serialize(now.body) + "\n");
    session.note(authority_line(now.value) + "\n");
    return static_cast<int>(Exit::ok);
  };
  return follow(session, doc::kGetCluster, {}, "the CA rotation", "gabion admin cluster status", authority_line, end);
}

int cluster_survive(Session& session, const std::string& level) {
  if (!level.empty()) {
    return make_change(session, {.kind = serve::ChangeKind::set_rule, .rule = level}, "gabion admin cluster survive " + level);
  }
  const auto answer = call(session, doc::kGetCluster);
  const doc::Redundancy& redundancy = answer.value.redundancy;
  if (answer.exit == Exit::ok && !redundancy.rule) return session.fail(invalid_answer("rule"));
  return session.show(answer, [&](const boost::json::object&) {
    const std::string data = redundancy.data.value_or(""), metadata = redundancy.metadata.value_or("");
    if (session.terminal.out_is_terminal) return rule_line(redundancy) + "data      " + data + "\nmetadata  " + metadata + "\n";
    return fmt::format("level\t{}\nautomatic\t{}\nmet\t{}\ndata\t{}\nmetadata\t{}\n", redundancy.rule->level,
                       redundancy.rule->automatic, redundancy.rule->met, data, metadata);
  });
}

int cluster_token(Session& session, std::uint64_t valid_seconds) {
  return show(session, call(session, doc::kCreateJoinToken, {}, {valid_seconds}),
              [](const Session&, const doc::JoinGrant& grant) { return grant.token + "\n"; });
}

}  // namespace gabion::admin
