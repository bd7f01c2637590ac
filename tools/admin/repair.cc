#include <fmt/format.h>

#include "common/pace.h"
#include "common/text.h"
#include "common/typed.h"
#include "tools/admin/change.h"
#include "tools/admin/commands.h"

namespace gabion::admin {
namespace {

constexpr std::uint64_t kFullSpeed = gateway::data::Pace::kFullSpeed;

std::string repair_text(const Session& session, const doc::RepairStatus& status) {
  const auto& [waiting, paused, rate, jobs] = status;
  if (!session.terminal.out_is_terminal) {
    std::string out = fmt::format("waitingBlocks\t{}\npaused\t{}\nbytesPerSecond\t{}\n", waiting, paused, rate);
    for (const doc::Job& job : jobs) out += fmt::format("job\t{}\n", job.name);
    return out;
  }
  std::string out = waiting == 0 ? "no blocks are waiting for repair\n"
                                 : fmt::format("{} blocks have missing shards and are waiting for repair\n", waiting);
  if (paused) out += "repair, rebalance and scrub are paused; resume with: gabion admin repair resume\n";
  if (rate == kFullSpeed) out += "jobs run at full speed and slow down clients; undo with: gabion admin repair set-rate auto\n";
  else if (rate != 0) out += fmt::format("each node is limited to {}/s\n", session.size(rate));
  for (const doc::Job& job : jobs) out += job_line(session, job) + "   " + job.reason + "\n";
  return out;
}

Table lost_table(const Session&, const doc::LostObjectList& list) {
  Table table({"TENANT", "BUCKET", "KEY", "VERSION", "STATE", "REASON"});
  table.spare({"VERSION"});
  for (const doc::LostObject& lost : list.items) {
    table.add({or_dash(lost.tenant), lost.bucket, escaped_text(lost.key), lost.version, doc::word_of(lost.state), lost.reason});
  }
  return table;
}

}  // namespace

int repair_lost(Session& session) {
  auto answer = call(session, doc::kListLostObjects);
  boost::json::array items;
  while (answer.exit == Exit::ok) {
    const auto& page = list_of(answer.body, "items");
    items.insert(items.end(), page.begin(), page.end());
    if (!answer.value.next) break;
    answer = call(session, doc::kListMoreLostObjects, {*answer.value.next});
  }
  if (answer.exit != Exit::ok) return session.fail(answer);
  if (!answer.value.complete) {
    session.note("more objects are unreadable than this list holds; restore or delete these, then scrub again\n");
  } else if (items.empty()) {
    session.note("no object is known to be unreadable; verify all of them with: gabion admin scrub start --deep\n");
  }
  answer.body["items"] = std::move(items);
  return show(session, Reply<doc::LostObjectList>({Exit::ok, "", answer.body}), lost_table);
}

int repair_status(Session& session) { return show(session, call(session, doc::kGetRepair), repair_text); }

int repair_pause(Session& session, bool paused) {
  return show(session, call(session, doc::kSetRepair, {}, {paused, {}}), repair_text);
}

int repair_rate(Session& session, const std::string& rate) {
  const bool is_auto = equals_ignoring_case(strip(rate), "auto");
  const bool is_max = equals_ignoring_case(strip(rate), "max");
  const auto bytes = is_auto || is_max ? std::optional(is_max ? kFullSpeed : 0) : parse_byte_rate(rate);
  if (!bytes || (*bytes == 0 && !is_auto)) {
    session.terminal.err(fmt::format("gabion admin: '{}' is not a rate; use a size such as 50MiB, auto or max\n", rate));
    return static_cast<int>(Exit::usage);
  }
  return show(session, call(session, doc::kSetRepair, {}, {{}, bytes}), repair_text);
}

}  // namespace gabion::admin
