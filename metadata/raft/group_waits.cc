// Keeps slow syncs from looking like failures. A replica whose messages wait for its log says so in wait notices, which are pings
// of round 0. They affect only timers, so safety does not depend on them, and release 0.6.0 answers them like any other ping.
#include <set>

#include "metadata/raft/group.h"

namespace gabion::metadata::raft {
namespace {

constexpr int kHungAfter = 60;     // election timeouts, for one write
constexpr int kWritesAwaited = 6;  // a new leader's first message follows up to two writes of each side

}  // namespace

void NodeGroup::send_wait_notices() {
  const Duration writing = journal_.writing_for();
  if (outgoing_.empty() || journal_.full() || writing < timing_.tick || writing > kHungAfter * timing_.election) return;
  library_.restart_timer();  // no answer can come before the request has left
  std::set<NodeId> recipients;
  for (const Outgoing& message : outgoing_) {
    if (message.is_awaited) recipients.insert(message.to);
  }
  Message notice;
  notice.kind = Message::Kind::ping;
  notice.term = library_.term();
  notice.round = kWaitNotice;
  for (const NodeId to : recipients) send(to, notice);
}

// Also for the answer to a notice. A follower waits for a slow leader only if its own log is slow too. Otherwise it would be the
// better leader.
void NodeGroup::on_wait_notice(NodeId from) {
  if (leads_) {
    library_.note_contact(from);
    return follow();
  }
  if (library_.awaits_votes()) return library_.restart_timer();
  const auto heard = heard_.find(from);
  if (library_.state() != Library::State::follower || heard == heard_.end()) return;
  if (clock_.now() - heard->second < kWritesAwaited * journal_.write_time()) return library_.restart_timer();
  // Its last write may be from before the slowness, so it measures another.
  if (journal_.durable() == journal_.queued()) journal_.write_hard_state(id_, hard_);
}

}  // namespace gabion::metadata::raft
