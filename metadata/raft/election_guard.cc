#include "metadata/raft/election_guard.h"

#include <algorithm>

namespace gabion::metadata::raft {

void ElectionGuard::sent(const Message& message) {
  if (message.kind == Message::Kind::vote) logs_[self_] = {message.last_term, message.last_index};
}

bool ElectionGuard::admits(NodeId from, const Message& message, const std::vector<Member>& members) {
  if (!is_confirmed_by_) return true;
  if (message.kind == Message::Kind::append_entries) logs_.clear();
  const bool asks = message.kind == Message::Kind::vote;
  if (asks) logs_[from] = {message.last_term, message.last_index};
  const bool elects = asks || (message.kind == Message::Kind::vote_result && message.granted);
  if (!elects || is_confirmed_by_(from)) return true;
  const LogEnd candidate = logs_[asks ? from : self_];
  return std::ranges::all_of(members, [&](const Member& member) {
    const auto log = logs_.find(member.node);
    return member.role != MemberRole::voter || member.node == self_ || (log != logs_.end() && log->second <= candidate);
  });
}

}  // namespace gabion::metadata::raft
