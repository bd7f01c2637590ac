#include "metadata/raft/group.h"

#include <algorithm>

#include "common/check.h"
#include "common/log.h"
#include "common/planted_bugs.h"

namespace gabion::metadata::raft {
namespace {

constexpr std::uint64_t kGroupMemoryMax = 32 * MiB;
constexpr std::uint64_t kAloneMemoryMax = 2 * MiB;
constexpr std::uint64_t kEntryOverhead = 128;  // what the library and we need for one, beside its bytes
constexpr std::size_t kCommittedBytesMax = 64 * MiB;
constexpr std::size_t kOutgoingBytesMax = 16 * MiB;

}  // namespace

NodeGroup::NodeGroup(GroupId id, ReplicatedState& state, const RaftNodeOptions& options, Journal& journal)
    : id_(id),
      self_(options.self),
      executor_(options.executor),
      clock_(*options.clock),
      rng_(*options.rng),
      transport_(options.transport),
      metrics_(*options.metrics),
      timing_(options.timing),
      memory_max_(std::min(options.entry_memory_bytes, kGroupMemoryMax)),
      state_(state),
      journal_(journal),
      library_(*this, options.self, options.timing),
      guard_(options.self, options.is_confirmed_by) {}

NodeGroup::~NodeGroup() = default;

Result<void> NodeGroup::start(Recovered recovered, std::uint64_t dropped_at) {
  dropped_at_ = dropped_at;
  hard_ = recovered.hard;
  answers_after_ = journal_.queued();
  const bool is_just_split_off = recovered.snapshot && recovered.snapshot->index == kBaseIndex && recovered.hard.term == 1;
  if (id_ != 0 && is_just_split_off) guard_.set_caught_up();
  if (recovered.snapshot) newest_term_ = recovered.snapshot->term;
  if (!recovered.entries.empty()) newest_term_ = std::max(newest_term_, recovered.entries.back().term);
  first_in_memory_ = recovered.first;
  for (const Entry& entry : recovered.entries) {
    sizes_.push_back(entry.data.size() + kEntryOverhead);
    memory_ += sizes_.back();
  }
  applied_ = state_.applied();
  next_committed_ = planted(Bug::apply_again) ? 1 : applied_ + 1;
  spawn(executor_, gate_, "metadata apply loop", apply_all());
  TRY_OK(library_.start(std::move(recovered)));
  started_ = true;
  follow();
  if (failure_) return *failure_;
  return {};
}

task<void> NodeGroup::catch_up_alone() {
  if (leads_ && only_voter_) co_await wait_applied(library_.passed());
}

void NodeGroup::tick() {
  if (!usable()) return;
  const TimePoint time = clock_.now();
  campaign_again(time);
  send_wait_notices();
  library_.tick();
  follow();
  trim_memory();
  expire(time);
  expire_readers(time);
  if (!open_rounds_.empty() && time - asked_ >= timing_.heartbeat) ask_round();
}

void NodeGroup::retry_soon() {
  if (!std::exchange(retrying_, true)) spawn(executor_, gate_, "spacing of Raft rounds", retry_after_spacing());
}

task<void> NodeGroup::retry_after_spacing() {
  co_await clock_.sleep(kSpacing);
  retrying_ = false;
  if (!usable()) co_return;
  start_round();
  submit_waiting();
}

void NodeGroup::campaign() { campaigns_until_ = clock_.now() + 2 * timing_.election; }

// The others may not have opened the group yet, and do not hear what is asked before they have.
void NodeGroup::campaign_again(TimePoint time) {
  if (!campaigns_until_) return;
  if (time >= *campaigns_until_ || leads_ || library_.leader() != NodeId{}) campaigns_until_.reset();
  else library_.campaign();
}

void NodeGroup::receive(NodeId from, const std::string& bytes) {
  if (!usable()) return;
  const auto message = decode_message(bytes);
  if (!message) {
    LOG(warn, "metadata", "a message is dropped", field("from", to_string(from)), field("error", message.error().message));
    return;
  }
  if (ignores_since_drop(*message) || !guard_.admits(from, *message, members_)) return;
  switch (message->kind) {
    case Message::Kind::ping: return on_ping(from, *message);
    case Message::Kind::ping_result: return on_ping_result(from, *message);
    case Message::Kind::append_entries:
      // The leader sends it again; what is committed must not pile up here.
      if (!message->entries.empty() && committed_bytes_ > kCommittedBytesMax) return;
      break;
    default: break;
  }
  heard_[from] = clock_.now();
  library_.receive(from, *message);
  const bool is_from_leader = message->kind == Message::Kind::append_entries && message->term == library_.term();
  const std::uint64_t leaders_end = std::max(message->commit, message->previous_index);
  const bool has_all = library_.committed() >= leaders_end && library_.last_stored() >= leaders_end;
  if (library_.leads() || (is_from_leader && has_all)) guard_.set_caught_up();
  follow();
}

void NodeGroup::diverged(NodeId leader, std::uint64_t index) {
  fail(Error(Errc::unavailable, fmt::format("the histories differ: the leader {} lacks the acknowledged entry {}, so most "
                                            "nodes were put back to earlier copies; see docs/operate/snapshots.md",
                                            to_string(leader), index)));
}

// A dropped replica has forgotten entries that it acknowledged. A state from after its removal contains all of them.
bool NodeGroup::ignores_since_drop(const Message& message) const {
  if (dropped_at_ == 0 || library_.snapshot()) return false;
  switch (message.kind) {
    case Message::Kind::vote:
    case Message::Kind::timeout_now: return true;
    case Message::Kind::install_snapshot: return message.last_index < dropped_at_;
    case Message::Kind::append_entries: return message.previous_index == 0 && !message.entries.empty();
    default: return false;
  }
}

// A node gets a vote again only after it has stored the entry that adds it. Entries of older terms beyond the removal are not in
// the log of the leader that reported it, so they were not committed.
bool NodeGroup::is_removed(const Removal& removal) const {
  if (removal.index == kGroupEnded) return true;
  const auto [committed, uncommitted] = library_.members_version();
  return !leads_ && (std::max(committed, uncommitted) <= removal.index || newest_term_ < removal.term);
}

// The node has left the group until it is opened again: it neither votes nor answers.
void NodeGroup::fail(const Error& error) {
  if (failure_) return;
  LOG(error, "metadata", "this node leaves the group until it is restarted", field("group", id_),
      field("error", error.message));
  failure_ = error;
  outgoing_.clear();
  outgoing_bytes_ = 0;
  tell_in_flight(error.as(Errc::unknown_outcome));
  refuse_waiting(error.as(Errc::unavailable));
  fail_readers(error.as(Errc::unavailable));
  for (auto& [index, event] : std::exchange(applied_waits_, {})) event->set();
  publish();
}

// --- What the library asks for ---

void NodeGroup::write_hard_state(const HardState& hard) {
  hard_ = planted(Bug::forget_vote) ? HardState{hard.term, NodeId{}} : hard;
  answers_after_ = journal_.write_hard_state(id_, hard_);
}

void NodeGroup::write_truncate(std::uint64_t from) {
  while (!sizes_.empty() && first_in_memory_ + sizes_.size() > from) {
    memory_ -= sizes_.back();
    sizes_.pop_back();
  }
  answers_after_ = journal_.write_truncate(id_, from);
}

void NodeGroup::write_entries(std::uint64_t first, const std::vector<EntryView>& entries) {
  if (sizes_.empty()) first_in_memory_ = first;
  for (std::size_t i = 0; i < entries.size(); ++i) {
    newest_term_ = std::max(newest_term_, entries[i].term);
    sizes_.push_back(entries[i].data.size() + kEntryOverhead);
    memory_ += sizes_.back();
    std::function<void()> done;
    if (i + 1 == entries.size()) {
      done = [this] {
        if (!usable()) return;
        library_.persisted();
        follow();
      };
    }
    journal_.write_entry(id_, first + i, entries[i], std::move(done));
  }
}

// Groups that are split off begin with a state, and a member that was away then has nothing of them at first. It votes, as any
// member does that has no entry yet: whoever is elected with its vote has all that a majority has. But those who have nothing
// must not elect one of themselves, so it asks for no votes. It counts for what is committed once it was sent the state.
bool NodeGroup::has_base() const { return id_ == 0 || (library_.snapshot() && library_.snapshot()->index >= kBaseIndex); }

// How much of the journal must be durable before the message is sent.
std::uint64_t NodeGroup::position_for(const Message& message) const {
  switch (message.kind) {
    // These only say that the sender has seen no later term, which stays true if it loses what it is writing.
    case Message::Kind::ping:
    case Message::Kind::ping_result: return 0;
    // The library claims only entries that are stored. A replica whose log is full is silent.
    case Message::Kind::append_result:
    case Message::Kind::vote:
    case Message::Kind::vote_result: return journal_.full() ? journal_.queued() : answers_after_;
    // A leader whose log hangs sends no heartbeats, and is replaced.
    default: return journal_.queued();
  }
}

void NodeGroup::send(NodeId to, const Message& message) {
  if (transport_ == nullptr || failure_) return;
  if (message.kind == Message::Kind::vote && !has_base()) return;
  // While the drive of its state hangs, a replica is silent, so that it neither keeps nor is handed the leadership.
  if (state_.blocked_for() > library_.timeout().get(leads_) / 2) return;
  guard_.sent(message);
  std::string bytes = encode_message(message);
  const bool early = (planted(Bug::send_vote_early) && message.kind == Message::Kind::vote_result) ||
                     (planted(Bug::acknowledge_entries_early) && message.kind == Message::Kind::append_result);
  const std::uint64_t position = position_for(message);
  if (position <= journal_.durable() || early) {
    transport_->send(to, id_, std::move(bytes));
    return;
  }
  outgoing_bytes_ += bytes.size() + kEntryOverhead;
  const bool is_awaited = message.kind == Message::Kind::vote_result ? message.granted : message.kind != Message::Kind::vote;
  outgoing_.push_back({position, to, std::move(bytes), is_awaited});
  // While a drive of the log is full nothing becomes durable, and messages may be lost.
  while (outgoing_bytes_ > kOutgoingBytesMax) pop_outgoing();
}

void NodeGroup::on_durable() {
  while (!outgoing_.empty() && outgoing_.front().position <= journal_.durable()) {
    const Outgoing message = pop_outgoing();
    transport_->send(message.to, id_, message.bytes);
  }
  submit_waiting();
}

NodeGroup::Outgoing NodeGroup::pop_outgoing() {
  Outgoing message = std::move(outgoing_.front());
  outgoing_.pop_front();
  outgoing_bytes_ -= message.bytes.size() + kEntryOverhead;
  return message;
}

std::uint64_t NodeGroup::entries_to_keep(std::uint64_t index) {
  const std::uint64_t room = only_voter_ ? std::min(kAloneMemoryMax / 8, memory_max_ / 2) : memory_max_ / 2;
  std::uint64_t bytes = memory_;
  std::uint64_t first = first_in_memory_;
  for (const std::uint64_t size : sizes_) {
    if (bytes <= room || first >= index) break;
    bytes -= size;
    ++first;
  }
  cut_to_ = first;
  return index - first + 1;
}

void NodeGroup::limit_entry_memory(std::uint64_t bytes) { memory_max_ = std::min(bytes, kGroupMemoryMax); }

void NodeGroup::trim_memory() {
  // The library sends a new member neither a snapshot of entry 1 nor that entry, so a later snapshot must replace it.
  const bool blocks_joins = leads_ && members_.size() > 1 && library_.snapshot() && library_.snapshot()->index < kBaseIndex;
  if (!blocks_joins && memory_ <= (only_voter_ ? std::min(kAloneMemoryMax, memory_max_) : memory_max_)) return;
  if (!library_.cut()) return;
  follow();
}

// --- What the library did ---

void NodeGroup::follow() {
  observe();
  submit_waiting();
}

void NodeGroup::observe() {
  for (; first_in_memory_ < cut_to_ && !sizes_.empty(); ++first_in_memory_) {
    memory_ -= sizes_.front();
    sizes_.pop_front();
  }
  cut_to_ = 0;
  if (next_committed_ <= library_.passed() && !library_.installing()) pass_over(library_.passed() + 1);
  follow_members();
  follow_leadership();
  if (apply_idle_ && !committed_.empty()) {
    apply_idle_ = false;
    apply_work_.set();
  }
  publish();
}

void NodeGroup::follow_members() {
  const auto version = library_.members_version();
  if (members_version_ == version) return;
  members_version_ = version;
  members_ = library_.members();
  only_voter_ = std::all_of(members_.begin(), members_.end(), [this](const Member& member) {
    return (member.role == MemberRole::voter) == (member.node == self_);
  });
}

void NodeGroup::follow_leadership() {
  const bool leads = library_.leads();
  const std::uint64_t term = library_.term();
  if (leads && (!leads_ || leads_in_term_ != term)) {
    // Whatever predecessors committed is up to here, if not known to be committed yet.
    read_floor_ = library_.last_index();
    leads_in_term_ = term;
    fail_readers(Error(Errc::not_leader, "the leadership changed"));
    LOG(info, "metadata", "this node leads the group", field("group", id_), field("term", term));
    // A group that was founded with a state: what it answers and decides rests on a majority that has this state.
    if (library_.last_index() == kBaseIndex && library_.snapshot()) {
      read_floor_ = kBaseIndex + 1;
      (void)library_.barrier([](int) {});
    }
    // The log of a leader has all that was ever committed, and nothing else was applied.
    if (applied_ > read_floor_) {
      fail(Error(Errc::corrupt, fmt::format("the metadata log ends with entry {}, and the state has entry {}",
                                            library_.last_index(), applied_)));
    }
  }
  if (!leads && leads_) {
    fail_readers(Error(Errc::not_leader, "this node no longer leads the group"));
    LOG(info, "metadata", "this node no longer leads the group", field("group", id_), field("term", term));
  }
  leads_ = leads;
  alone_.store(leads && only_voter_ && applied_ >= read_floor_, std::memory_order_release);
  if (leads && !open_rounds_.empty() && only_voter_) confirm(self_, rounds_);
  if (leads) start_round();
}

void NodeGroup::publish() {
  const std::lock_guard lock(mutex_);
  status_.group = id_;
  status_.leads = leads_ && !failure_;
  status_.failed = failure_.has_value() && !closing_;
  status_.leader = failure_ ? NodeId{} : leads_ ? self_ : library_.leader();
  status_.term = library_.term();
  status_.last_index = library_.last_index();
  status_.committed = library_.committed();
  status_.applied = applied_;
  status_.lag = library_.timeout().lag();
  if (status_.members != members_) status_.members = members_;
  status_.members_index = library_.members_settled() ? library_.members_version().first : 0;
  if (status_.members_index > status_.committed) status_.members_index = 0;  // after a start the library only assumes it
  status_.matched.clear();
  if (!leads_) return;
  for (const Member& member : members_) {
    status_.matched.push_back(member.node == self_ ? library_.last_stored() : library_.matched(member.node));
  }
}

GroupStatus NodeGroup::status() const {
  const std::lock_guard lock(mutex_);
  return status_;
}

task<Result<std::optional<Journal::Cut>>> NodeGroup::make_durable(Keep keep) {
  // A state that is being replaced is durable when it is there.
  if (!started_ || fetching_ || library_.installing()) co_return std::optional<Journal::Cut>();
  if (usable()) {
    (void)library_.cut();
    follow();
  }
  const auto snapshot = library_.snapshot();
  if (snapshot) co_await wait_applied(snapshot->index);
  const auto turn = co_await state_turn_.take();
  std::uint64_t durable = state_.applied();
  if (!planted(Bug::cut_log_early)) {
    CO_TRY(durable, co_await state_.persist());
  }
  if (failure_ || !snapshot || snapshot->index > durable) co_return std::optional<Journal::Cut>();
  Journal::Cut cut;
  cut.snapshot = *snapshot;
  // A standby that misses the last entries before a restart must not need the whole state, which may be damaged.
  const bool all = keep == Keep::nothing || (only_voter_ && members_.size() == 1) || sizes_.empty();
  cut.first = all ? snapshot->index + 1 : std::min(first_in_memory_, snapshot->index + 1);
  co_return std::optional<Journal::Cut>(std::move(cut));
}

void NodeGroup::leave() {
  if (std::exchange(closing_, true)) return;
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
    status_.leads = false;
    status_.leader = NodeId{};
  }
  if (started_) library_.close();
  if (!failure_) failure_.emplace(Errc::cancelled, "the metadata service is stopping");
  tell_in_flight(Error(Errc::unknown_outcome, "the metadata service is stopping"));
  refuse_waiting(Error(Errc::cancelled, "the metadata service is stopping"));
  fail_readers(Error(Errc::cancelled, "the metadata service is stopping"));
  for (auto& [index, event] : std::exchange(applied_waits_, {})) event->set();
  apply_work_.set();
}

task<void> NodeGroup::close() {
  leave();
  co_await gate_.close();
  outgoing_ = {};
  sizes_ = {};
  committed_ = {};
}

}  // namespace gabion::metadata::raft
