#include <fmt/format.h>

#include "common/span_text.h"
#include "common/text.h"
#include "common/typed.h"
#include "server/admin/cluster/group_documents.h"
#include "tools/admin/change.h"
#include "tools/admin/commands.h"

namespace gabion::admin {
namespace {

// As people write it: "photos/2026/a.jpg". Control characters must not reach a terminal.
std::string escaped_key(std::string_view text) {
  std::string out;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    out += byte < 0x20 || byte == 0x7F ? fmt::format("%{:02X}", byte) : std::string(1, c);
  }
  return out;
}

std::string bound(const std::optional<doc::Boundary>& at) {
  if (!at) return "-";
  return (at->bucket.empty() ? fmt::format("deleted-bucket-{}", at->bucket_id) : at->bucket) + "/" + escaped_key(at->key);
}

std::string state_text(const doc::RangeList& list, const doc::Range& range) {
  for (const doc::Split& split : list.splits) {
    if (split.from == range.group) return fmt::format("splitting at {} for group {}", bound(split.at), split.group);
  }
  if (range.removing) return "removing what moved";
  return range.moving_to ? "moving to " + joined(*range.moving_to, ",") : "ok";
}

std::string policy_text(const Session& session, const doc::RangePolicy& policy) {
  if (!policy.automatic) return "automatic splits and moves are off\n";
  return fmt::format("automatic splits and moves are on: a range splits above {}, or after {} above {} writes per second\n",
                     session.size(policy.split_bytes), span_text(policy.split_after_seconds), policy.split_writes_per_second);
}

Table range_table(const Session& session, const doc::RangeList& list) {
  Table table({"START", "END", "GROUP", "LEADER", "MEMBERS", "OBJECTS", "STATE", "SIZE", "WRITES/S"});
  table.spare({"WRITES/S", "OBJECTS"});
  for (const doc::Range& range : list.items) {
    table.add({bound(range.start), bound(range.end), std::to_string(range.group), or_dash(range.leader),
               or_dash(joined(range.members, ",")), count_text(range.objects), state_text(list, range),
               size_text(session, {range.bytes}), count_text(range.writes_per_second)});
  }
  return table;
}

std::string split_text(const Session& session, const doc::SplitPlan& plan) {
  const std::string at = bound(plan.at), start = bound(plan.range.start), end = bound(plan.range.end);
  std::string out = fmt::format("split the range of group {} at {}\n", plan.from, at);
  Table table({"PLAN " + plan.id, "start", "end"});
  table.add({fmt::format("now    group {}", plan.from), start, end});
  table.add({fmt::format("after  group {}", plan.from), start, at});
  table.add({fmt::format("after  group {}, new", plan.group), at, end});
  out += session.aligned(table);
  out += fmt::format("objects       about {} in the range; no data moves\n", count_text(plan.range.objects));
  return out + fmt::format("groups        {} of at most {} afterwards; only small, idle ranges merge again\n",
                           plan.groups_after, plan.groups_max);
}

std::string split_line(const doc::Split& split) {
  if (split.state == serve::SplitState::pending) return fmt::format("group {} is being created", split.group);
  return fmt::format("group {} owns its range; group {} and the new group are removing keys they no longer own",
                     split.group, split.from);
}

int follow_split(Session& session, const std::string& group) {
  const auto end = [&](const Reply<doc::Split>& split) -> std::optional<int> {
    if (split.value.state != serve::SplitState::done) return std::nullopt;
    if (session.options.json) session.terminal.out(boost::json::serialize(split.body) + "\n");
    session.note(fmt::format("group {} owns its range\n", group));
    return static_cast<int>(Exit::ok);
  };
  return follow(session, doc::kGetSplit, {group}, "the split for group " + group, "gabion admin range ls", split_line, end);
}

int begun(Session& session, const Reply<doc::Split>& answer) {
  const std::string group = std::to_string(answer.value.group);
  if (session.options.wait) return follow_split(session, group);
  session.note(fmt::format("group {} is being created; check it with: gabion admin range ls\n", group));
  session.terminal.out((session.options.json ? boost::json::serialize(answer.body) : group) + "\n");
  return static_cast<int>(Exit::ok);
}

std::string move_line(const doc::ReplicaMove& move) {
  return fmt::format("group {} is {} {}", move.group, move.state == serve::MoveState::done ? "on" : "moving to",
                     joined(move.members, ","));
}

// A move is given up when its target goes down, and then ends with other members than were asked for.
int follow_move(Session& session, const doc::ReplicaMove& begun_move) {
  const auto end = [&](const Reply<doc::ReplicaMove>& move) -> std::optional<int> {
    if (move.value.members != begun_move.members) {
      return session.fail(Exit::job_failed, "the cluster has chosen other members for the group; see: gabion admin range ls");
    }
    if (move.value.state != serve::MoveState::done) return std::nullopt;
    if (session.options.json) session.terminal.out(boost::json::serialize(move.body) + "\n");
    session.note(move_line(move.value) + "\n");
    return static_cast<int>(Exit::ok);
  };
  const std::string group = std::to_string(begun_move.group);
  return follow(session, doc::kGetMove, {group}, "the move of group " + group, "gabion admin range ls", move_line, end);
}

}  // namespace

int range_list(Session& session) {
  const auto answer = call(session, doc::kListRanges);
  const int code = show(session, answer, range_table);
  if (answer.exit == Exit::ok && !session.options.json) session.note(policy_text(session, answer.value.policy));
  return code;
}

int range_auto(Session& session, const std::string& setting, const SplitLimits& limits) {
  const bool on = equals_ignoring_case(trim(setting), "on");
  if (!on && !equals_ignoring_case(trim(setting), "off")) {
    return session.fail(Exit::usage, fmt::format("'{}' is neither on nor off", setting));
  }
  const doc::RangePolicyChange request{on, parse_size(limits.size), parse_u64(trim(limits.rate)), parse_seconds(limits.after)};
  if (!limits.size.empty() && !request.split_bytes) {
    return session.fail(Exit::usage, fmt::format("--split-size: '{}' is not a size such as 8GiB", limits.size));
  }
  if (!limits.rate.empty() && !request.split_writes_per_second) {
    return session.fail(Exit::usage, fmt::format("--split-rate: '{}' is not a number of writes per second", limits.rate));
  }
  if (!limits.after.empty() && !request.split_after_seconds) {
    return session.fail(Exit::usage, fmt::format("--split-after: '{}' is not a time such as 90s or 5m", limits.after));
  }
  return show(session, call(session, doc::kSetRangePolicy, {}, request), policy_text);
}

int range_move(Session& session, std::uint64_t group, const std::string& from, const std::string& to) {
  const auto answer = call(session, doc::kStartMove, {}, {group, from, to});
  if (answer.exit == Exit::ok && session.options.wait) return follow_move(session, answer.value);
  return show(session, answer, [](const Session&, const doc::ReplicaMove& move) { return move_line(move) + "\n"; });
}

int range_split(Session& session, const std::string& bucket, const std::string& key) {
  Planned planned;
  planned.plans = doc::kPlanSplit.path;
  planned.changes = doc::kStartSplit.path;
  planned.request = doc::to_json(doc::SplitPlanRequest{bucket, key}).get_object();
  planned.command = "gabion admin range split --bucket '" + bucket + "'" + (key.empty() ? "" : " --key '" + key + "'");
  planned.text = [&](const boost::json::object& plan) { return split_text(session, read_leniently<doc::SplitPlan>(plan)); };
  planned.done = [&session](const Answer& answer) { return begun(session, answer); };
  return plan_and_apply(session, planned);
}

}  // namespace gabion::admin
