#include <fmt/format.h>

#include <algorithm>

#include "common/text.h"
#include "gateway/audit/record.h"
#include "tools/admin/audit_records.h"
#include "tools/admin/when.h"

namespace gabion::admin {
namespace {

constexpr std::size_t kOutputBytes = 64 * KiB;

Table status_table(const Session& session, const doc::AuditLogList& list) {
  Table table({"NODE", "STATE", "LAST SEQ", "LOST", "RECEIVERS"});
  for (const doc::AuditLog& log : list.items) {
    std::string receivers;
    for (const doc::AuditReceiver& receiver : log.receivers.value_or(std::vector<doc::AuditReceiver>())) {
      receivers += fmt::format("{}{} {}, {} unsent", receivers.empty() ? "" : "; ", receiver.name, doc::word_of(receiver.state),
                               session.size(receiver.unsent_bytes));
    }
    table.add({log.node, doc::word_of(log.state), count_text(log.last), count_text(log.lost), or_dash(receivers)});
  }
  return table;
}

// Whose next record is the oldest; nullptr when there is none left.
AuditRecords* earliest(std::vector<AuditRecords>& nodes) {
  AuditRecords* out = nullptr;
  WallMicros first = 0;
  for (AuditRecords& node : nodes) {
    const std::string* line = node.front();
    if (line == nullptr) continue;
    const auto record = gateway::audit::parse_record(*line);
    const WallMicros time = record ? record->place.time : 0;
    if (out != nullptr && time >= first) continue;
    out = &node;
    first = time;
  }
  return out;
}

}  // namespace

AuditRecords::AuditRecords(Session& session, std::string node, const AuditChoice& choice) : session_(session) {
  question_.node = std::move(node);
  question_.cursor = "";
  if (!choice.since.empty()) question_.since = doc::TimeText{choice.since};
  if (!choice.until.empty()) question_.until = doc::TimeText{choice.until};
  question_.tenant = doc::text_if_set(choice.tenant);
}

const std::string* AuditRecords::front() {
  while (at_ == lines_.size() && more_ && !failure_) fetch();
  return at_ < lines_.size() ? &lines_[at_] : nullptr;
}

void AuditRecords::fetch() {
  auto answer = call(session_, doc::kReadAuditLog, {}, question_);
  if (answer.exit != Exit::ok) {
    failure_ = answer;
    return;
  }
  lines_ = std::move(answer.value.lines);
  at_ = 0;
  more_ = answer.value.more;
  question_.cursor = answer.value.next;
}

std::vector<doc::AuditLog> audited_nodes(doc::AuditLogList status) {
  std::erase_if(status.items, [](const doc::AuditLog& log) { return log.state == doc::AuditState::off; });
  return std::move(status.items);
}

int audit_status(Session& session) {
  const auto answer = call(session, doc::kListAuditLogs);
  const int shown = show(session, answer, status_table);
  if (!session.terminal.out_is_terminal || session.options.json) return shown;
  for (const doc::AuditLog& log : answer.value.items) {
    if (!log.public_key) continue;
    session.note(fmt::format("public key of all checkpoints: {}\n", *log.public_key));
    break;
  }
  return shown;
}

int audit_export(Session& session, const AuditChoice& choice) {
  AuditChoice asked = choice;
  for (std::string* time : {&asked.since, &asked.until}) {
    const auto read = time_of(*time, session.clock.wall());
    if (!read) return session.fail(Exit::usage, read.error().message);
    *time = *read;
  }
  std::vector<AuditRecords> nodes;
  if (!asked.node.empty()) {
    nodes.emplace_back(session, asked.node, asked);
  } else {
    const auto status = call(session, doc::kListAuditLogs);
    if (status.exit != Exit::ok) return session.fail(status);
    for (const auto& log : audited_nodes(status.value)) nodes.emplace_back(session, log.node, asked);
    if (nodes.empty()) return session.fail(Exit::no_change, "no node has an audit log; see audit.log in its configuration");
  }
  std::string out;
  while (AuditRecords* next = earliest(nodes)) {
    out.append(*next->front()).append("\n");
    next->pop();
    if (out.size() < kOutputBytes) continue;
    session.terminal.out(out);
    out.clear();
  }
  session.terminal.out(out);
  int exit = static_cast<int>(Exit::ok);
  for (const AuditRecords& node : nodes) {
    if (node.failure()) exit = session.fail(node.failure()->exit, fmt::format("records of {} are missing: {}", node.node(),
                                                                              node.failure()->message));
  }
  return exit;
}

}  // namespace gabion::admin
