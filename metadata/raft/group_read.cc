// Linearizable reads without a log entry (ReadIndex, thesis 6.4): the leader notes what is committed, lets a majority confirm
// that it still leads, and reads once that much is applied. One confirmation serves all who asked before it began.
// docs/design/round-trips.md says why each shortcut is safe.
#include <algorithm>

#include "common/use_task.h"
#include "metadata/raft/group.h"

#include "common/planted_bugs.h"

namespace gabion::metadata::raft {
namespace {

constexpr std::size_t kOpenRoundsMax = 256;

}  // namespace

task<Result<void>> NodeGroup::read_barrier(Context ctx) {
  // What was acknowledged has been applied, and nobody else can acknowledge.
  if (alone()) co_return Result<void>();
  const LogicalTime complete_until = complete_until_.load();
  if (ctx.reads_since.precedes(complete_until)) co_return Result<void>();
  if (planted(Bug::read_with_earlier_round) && complete_until.precedes(LogicalTime::next())) co_return Result<void>();
  auto executor = co_await asio::this_coro::executor;
  Reader reader(ctx, std::move(executor));
  co_await asio::async_initiate<const UseTask, void()>(
      [this, &reader](auto handler) {
        auto shared = std::make_shared<decltype(handler)>(std::move(handler));
        reader.resume = [shared] { std::move (*shared)(); };
        if (!gate_.enter()) {
          reader.result = Error(Errc::cancelled, "the metadata service is stopping");
          asio::post(reader.executor, reader.resume);
          return;
        }
        asio::post(executor_, [this, &reader] {
          add_reader(&reader);
          gate_.leave();
        });
      },
      use_task);
  co_return std::move(reader.result);
}

void NodeGroup::add_reader(Reader* reader) {
  if (failure_ || !leads_) {
    reader->result = failure_ ? failure_->as(Errc::unavailable)
                              : Error(Errc::not_leader, "this node does not lead the group");
    complete(std::vector<Reader*>{reader});
    return;
  }
  // The term of the calling replica says what its answer to a ping would.
  const Context& ctx = reader->ctx;
  const bool is_witnessed = ctx.witness_term == library_.term() || (planted(Bug::read_with_any_witness) && ctx.witness_term != 0);
  if (is_witnessed && knows_committed() && is_quorum_with({NodeId{ctx.witness}})) {
    confirmed_rounds_.emplace_back(0, library_.committed(), std::vector<Reader*>{reader});
    finish_readers();
    return;
  }
  new_readers_.push_back(reader);
  start_round();
}

// A leader learns with the first entry of its own term what its predecessors committed.
bool NodeGroup::knows_committed() const { return library_.committed() >= read_floor_ || planted(Bug::read_before_own_entry); }

void NodeGroup::start_round() {
  if (new_readers_.empty() || !leads_ || !knows_committed() || open_rounds_.size() >= kOpenRoundsMax) return;
  // Nearby replicas that answer late are busy, and more pings would not help.
  if (!open_rounds_.empty() && round_time_.get() < kSpacing) return;
  const TimePoint now = clock_.now();
  if (!open_rounds_.empty() && now - asked_ < kSpacing) return retry_soon();
  ReadRound& round = open_rounds_.emplace_back(++rounds_, library_.committed(), std::exchange(new_readers_, {}));
  round.began = LogicalTime::next();
  round.asked = now;
  if (only_voter_ || planted(Bug::read_at_once)) confirm(self_, rounds_);
  else ask_round();
}

void NodeGroup::ask_round() {
  asked_ = clock_.now();
  Message ping;
  ping.kind = Message::Kind::ping;
  ping.term = library_.term();
  ping.round = rounds_;
  for (const Member& member : members_) {
    if (member.role == MemberRole::voter && member.node != self_) send(member.node, ping);
  }
}

void NodeGroup::on_ping(NodeId from, const Message& message) {
  if (message.term != library_.term()) return;
  if (message.round == kWaitNotice) on_wait_notice(from);
  if (leads_) return;
  Message answer = message;
  answer.kind = Message::Kind::ping_result;
  send(from, answer);
}

void NodeGroup::on_ping_result(NodeId from, const Message& message) {
  if (!leads_ || message.term != library_.term()) return;
  if (message.round == kWaitNotice) on_wait_notice(from);
  else if (message.round <= rounds_) confirm(from, message.round);
}

// A majority of those who vote now; this node counts when it is one of them.
bool NodeGroup::is_quorum_with(const std::vector<NodeId>& others) const {
  std::size_t voters = 0, confirmed = 0;
  for (const Member& member : members_) {
    if (member.role != MemberRole::voter) continue;
    ++voters;
    if (member.node == self_ || std::ranges::count(others, member.node) != 0) ++confirmed;
  }
  return confirmed > voters / 2 || planted(Bug::read_at_once);
}

// The answer to a round was given after all earlier rounds began, so it counts for them too.
void NodeGroup::confirm(NodeId by, std::uint64_t number) {
  for (ReadRound& round : open_rounds_) {
    if (round.number > number) break;
    if (std::ranges::count(round.confirmed, by) == 0) round.confirmed.push_back(by);
  }
  while (!open_rounds_.empty() && is_quorum_with(open_rounds_.front().confirmed)) {
    round_time_.add(open_rounds_.front().asked, clock_.now());
    confirmed_rounds_.push_back(std::move(open_rounds_.front()));
    open_rounds_.pop_front();
  }
  finish_readers();
  start_round();
}

void NodeGroup::finish_readers() {
  std::erase_if(confirmed_rounds_, [this](const ReadRound& round) {
    if (round.index > applied_) return false;
    if (round.number != 0) complete_until_.store(round.began);
    complete(round.readers);
    return true;
  });
}

void NodeGroup::fail_readers(const Error& error) {
  std::vector<Reader*> readers = std::exchange(new_readers_, {});
  complete_until_.store(LogicalTime());
  for (const ReadRound& round : std::exchange(open_rounds_, {})) {
    readers.insert(readers.end(), round.readers.begin(), round.readers.end());
  }
  for (const ReadRound& round : std::exchange(confirmed_rounds_, {})) {
    readers.insert(readers.end(), round.readers.begin(), round.readers.end());
  }
  for (Reader* reader : readers) reader->result = error;
  complete(readers);
}

void NodeGroup::expire_readers(TimePoint time) {
  std::vector<Reader*> late;
  const auto take_late = [&](std::vector<Reader*>& readers) {
    std::erase_if(readers, [&](Reader* reader) {
      if (reader->ctx.deadline > time) return false;
      reader->result = Error(Errc::deadline, "no quorum confirmed in time that this node still leads the group");
      late.push_back(reader);
      return true;
    });
  };
  take_late(new_readers_);
  for (ReadRound& round : open_rounds_) take_late(round.readers);
  for (ReadRound& round : confirmed_rounds_) take_late(round.readers);
  std::erase_if(confirmed_rounds_, [](const ReadRound& round) { return round.readers.empty(); });
  complete(late);
}

}  // namespace gabion::metadata::raft
