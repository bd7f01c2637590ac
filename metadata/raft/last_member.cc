#include "metadata/raft/last_member.h"

#include <memory>
#include <utility>

#include "metadata/raft/journal.h"

namespace gabion::metadata::raft {
namespace {

task<Result<std::unique_ptr<Journal>>> open_stopped_journal(MirroredLog& log, Executor executor, Clock& clock) {
  Journal::Listener listener;
  listener.durable = listener.full = listener.failed = [] {};
  return Journal::open(log, std::move(executor), clock, std::move(listener));
}

// A member that waits for its first state votes, but has nothing to continue from.
bool has_state(GroupId group, const Recovered& log) {
  return group == 0 ? log.snapshot || !log.entries.empty() : log.snapshot && log.snapshot->index >= kBaseIndex;
}

Result<LoggedGroup> describe_logged(GroupId group, const Recovered& log) {
  LoggedGroup out;
  out.group = group;
  out.last_index = log.first + log.entries.size() - 1;
  if (log.snapshot) out.members = log.snapshot->members;
  std::uint64_t index = log.first;
  for (const Entry& entry : log.entries) {
    if (entry.type == EntryType::members) {
      TRY(out.members, decode_members_entry(entry.data));
    } else if (entry.type == EntryType::command) {
      TRY(auto commands, decode_commands(entry.data));
      for (std::string& command : commands) out.commands.emplace(index, std::move(command));
    }
    ++index;
  }
  return out;
}

Result<std::vector<LoggedGroup>> describe_all_logged(Journal& journal) {
  std::vector<LoggedGroup> groups;
  for (const GroupId group : journal.groups()) {
    const Recovered log = journal.take(group);
    if (!has_state(group, log)) continue;
    TRY(LoggedGroup described, describe_logged(group, log));
    groups.push_back(std::move(described));
  }
  return groups;
}

}  // namespace

task<Result<std::vector<LoggedGroup>>> survey_groups(MirroredLog& log, Executor executor, Clock& clock) {
  CO_TRY(const auto journal, co_await open_stopped_journal(log, std::move(executor), clock));
  auto groups = describe_all_logged(*journal);
  co_await journal->close();
  co_return groups;
}

task<Result<void>> become_only_member(MirroredLog& log, Executor executor, Clock& clock, NodeId self,
                                      std::vector<GroupId> groups) {
  CO_TRY(const auto journal, co_await open_stopped_journal(log, std::move(executor), clock));
  const std::string members = encode_members_entry({{self, MemberRole::voter}});
  for (const GroupId group : groups) {
    const Recovered had = journal->take(group);
    if (!has_state(group, had)) continue;
    const HardState hard{had.hard.term + 1, NodeId{}};
    journal->write_hard_state(group, hard);
    journal->write_entry(group, had.first + had.entries.size(), EntryView(hard.term, EntryType::members, members), {});
  }
  co_await journal->flush();
  const auto failure = journal->failure();
  co_await journal->close();
  if (failure) co_return *failure;
  co_return Result<void>();
}

}  // namespace gabion::metadata::raft
