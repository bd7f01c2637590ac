#include <fmt/format.h>

#include "common/span_text.h"
#include "common/text.h"
#include "common/typed.h"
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

std::string boundary_text(const boost::json::object& at) {
  const std::string bucket = text_of(at, "bucket");
  const std::string name = bucket.empty() ? fmt::format("deleted-bucket-{}", number_of(at, "bucketId")) : bucket;
  return name + "/" + escaped_key(text_of(at, "key"));
}

std::string bound(const boost::json::object& range, std::string_view name) {
  return range.contains(name) ? boundary_text(object_of(range, name)) : "-";
}

std::string about(const boost::json::object& range) {
  return range.contains("objects") ? std::to_string(number_of(range, "objects")) : "-";
}

std::string state_text(const boost::json::object& body, const boost::json::object& range) {
  for (const auto& item : list_of(body, "splits")) {
    if (!item.is_object() || number_of(item.get_object(), "from") != number_of(range, "group")) continue;
    const auto& split = item.get_object();
    return fmt::format("splitting at {} for group {}", boundary_text(object_of(split, "at")), number_of(split, "group"));
  }
  if (flag_of(range, "removing")) return "removing what moved";
  return range.contains("movingTo") ? "moving to " + joined(list_of(range, "movingTo"), ",") : "ok";
}

std::string policy_text(const Session& session, const boost::json::object& policy) {
  if (!flag_of(policy, "automatic")) return "automatic splits and moves are off\n";
  return fmt::format("automatic splits and moves are on: a range splits above {}, or after {} above {} writes per second\n",
                     session.size(number_of(policy, "splitBytes")), span_text(number_of(policy, "splitAfterSeconds")),
                     number_of(policy, "splitWritesPerSecond"));
}

Table range_table(const Session& session, const boost::json::object& body) {
  Table table({"START", "END", "GROUP", "LEADER", "MEMBERS", "OBJECTS", "STATE", "SIZE", "WRITES/S"});
  for (const auto& item : list_of(body, "items")) {
    if (!item.is_object()) continue;
    const auto& range = item.get_object();
    const std::string leader = text_of(range, "leader"), members = joined(list_of(range, "members"), ",");
    const bool measured = range.contains("bytes");
    table.add({bound(range, "start"), bound(range, "end"), std::to_string(number_of(range, "group")),
               leader.empty() ? "-" : leader, members.empty() ? "-" : members, about(range), state_text(body, range),
               measured ? session.size(number_of(range, "bytes")) : "-",
               measured ? std::to_string(number_of(range, "writesPerSecond")) : "-"});
  }
  return table;
}

std::string split_text(const boost::json::object& plan) {
  const auto& range = object_of(plan, "range");
  const auto from = number_of(plan, "from"), group = number_of(plan, "group");
  const std::string at = boundary_text(object_of(plan, "at"));
  std::string out = fmt::format("split the range of group {} at {}\n", from, at);
  Table table({"PLAN " + text_of(plan, "id"), "start", "end"});
  table.add({fmt::format("now    group {}", from), bound(range, "start"), bound(range, "end")});
  table.add({fmt::format("after  group {}", from), bound(range, "start"), at});
  table.add({fmt::format("after  group {}, new", group), at, bound(range, "end")});
  out += table.aligned();
  out += fmt::format("objects       about {} in the range; no data moves\n", about(range));
  return out + fmt::format("groups        {} of at most {} afterwards; only small, idle ranges merge again\n",
                           number_of(plan, "groupsAfter"), number_of(plan, "groupsMax"));
}

std::string split_line(const boost::json::object& split) {
  const auto group = number_of(split, "group");
  if (text_of(split, "state") == "pending") return fmt::format("group {} is being created", group);
  return fmt::format("group {} owns its range; group {} and the new group are removing keys they no longer own",
                     group, number_of(split, "from"));
}

int follow_split(Session& session, std::uint64_t group) {
  Followed followed;
  followed.path = fmt::format("ranges/splits/{}", group);
  followed.what = fmt::format("the split for group {}", group);
  followed.command = "gabion admin range ls";
  followed.line = split_line;
  followed.end = [&session, group](const boost::json::object& split) -> std::optional<int> {
    if (text_of(split, "state") != "done") return std::nullopt;
    if (session.options.json) session.terminal.out(boost::json::serialize(split) + "\n");
    session.note(fmt::format("group {} owns its range\n", group));
    return static_cast<int>(Exit::ok);
  };
  return follow(session, followed);
}

int begun(Session& session, const Answer& answer) {
  const auto group = number_of(answer.body, "group");
  if (session.options.wait) return follow_split(session, group);
  session.note(fmt::format("group {} is being created; check it with: gabion admin range ls\n", group));
  session.terminal.out(session.options.json ? boost::json::serialize(answer.body) + "\n" : std::to_string(group) + "\n");
  return static_cast<int>(Exit::ok);
}

std::string move_line(const boost::json::object& move) {
  return fmt::format("group {} is {} {}", number_of(move, "group"), text_of(move, "state") == "done" ? "on" : "moving to",
                     joined(list_of(move, "members"), ","));
}

// A move is given up when its target goes down, and then ends with other members than were asked for.
int follow_move(Session& session, const boost::json::object& begun_move) {
  Followed followed;
  followed.path = fmt::format("ranges/moves/{}", number_of(begun_move, "group"));
  followed.what = fmt::format("the move of group {}", number_of(begun_move, "group"));
  followed.command = "gabion admin range ls";
  followed.line = move_line;
  followed.end = [&session, &begun_move](const boost::json::object& move) -> std::optional<int> {
    if (list_of(move, "members") != list_of(begun_move, "members")) {
      return session.fail(Exit::job_failed, "the cluster has chosen other members for the group; see: gabion admin range ls");
    }
    if (text_of(move, "state") != "done") return std::nullopt;
    if (session.options.json) session.terminal.out(boost::json::serialize(move) + "\n");
    session.note(move_line(move) + "\n");
    return static_cast<int>(Exit::ok);
  };
  return follow(session, followed);
}

}  // namespace

int range_list(Session& session) {
  const Answer answer = session.client.get("ranges");
  const int code = session.show_table(answer, [&session](const auto& body) { return range_table(session, body); });
  if (session.options.json || !answer.body.contains("policy")) return code;
  session.note(policy_text(session, object_of(answer.body, "policy")));
  return code;
}

int range_auto(Session& session, const std::string& setting, const SplitLimits& limits) {
  const bool on = equals_ignoring_case(trim(setting), "on");
  if (!on && !equals_ignoring_case(trim(setting), "off")) {
    return session.fail(Exit::usage, fmt::format("'{}' is neither on nor off", setting));
  }
  boost::json::object request;
  request["automatic"] = on;
  const auto add = [&request](const char* name, const std::string& typed, std::optional<std::uint64_t> value) {
    if (value) request[name] = *value;
    return typed.empty() || value.has_value();
  };
  if (!add("splitBytes", limits.size, parse_size(limits.size))) {
    return session.fail(Exit::usage, fmt::format("--split-size: '{}' is not a size such as 8GiB", limits.size));
  }
  if (!add("splitWritesPerSecond", limits.rate, parse_u64(trim(limits.rate)))) {
    return session.fail(Exit::usage, fmt::format("--split-rate: '{}' is not a number of writes per second", limits.rate));
  }
  if (!add("splitAfterSeconds", limits.after, parse_seconds(limits.after))) {
    return session.fail(Exit::usage, fmt::format("--split-after: '{}' is not a time such as 90s or 5m", limits.after));
  }
  return session.show(session.client.post("ranges/policy", request),
                      [&session](const boost::json::object& policy) { return policy_text(session, policy); });
}

int range_move(Session& session, std::uint64_t group, const std::string& from, const std::string& to) {
  boost::json::object request;
  request["group"] = group;
  request["from"] = from;
  request["to"] = to;
  const Answer answer = session.client.post("ranges/moves", request);
  if (answer.exit == Exit::ok && session.options.wait) return follow_move(session, answer.body);
  return session.show(answer, [](const boost::json::object& move) { return move_line(move) + "\n"; });
}

int range_split(Session& session, const std::string& bucket, const std::string& key) {
  Planned planned;
  planned.plans = "ranges/plans";
  planned.changes = "ranges/splits";
  planned.request["bucket"] = bucket;
  planned.request["key"] = key;
  planned.command = "gabion admin range split --bucket '" + bucket + "'" + (key.empty() ? "" : " --key '" + key + "'");
  planned.text = split_text;
  planned.done = [&session](const Answer& answer) { return begun(session, answer); };
  return plan_and_apply(session, planned);
}

}  // namespace gabion::admin
