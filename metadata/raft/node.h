// RaftNode runs the Raft groups of this node over one journal, which is on the node's mirrored log. It gives the groups their
// ticks and messages, and sends nothing before what it rests on is durable.
//
//   auto node = co_await RaftNode::open(options);                          // loads the journal
//   auto group = co_await node->open_group(0, state, {{self}});           // founds it, or goes on where it was
//   co_await node->found(1, {{self}});                                    // or: with a state that is there already
//   transport calls node->receive(from, group, message)                   // on any thread
//   co_await node->stop();                                                 // before destruction
//
// Everything runs on `executor`, which must be one thread, except what says that it is thread-safe. The log, the transport,
// the states and the rest of the options must outlive the node. While it is open nobody else uses the log.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <set>

#include "metadata/log/log.h"
#include "metadata/raft/raft.h"
#include "metadata/raft/turn.h"

namespace gabion::metadata::raft {

struct Timing {
  Duration tick = std::chrono::milliseconds(100);
  Duration heartbeat = std::chrono::milliseconds(200);
  Duration election = std::chrono::milliseconds(1000);  // randomised between this and twice as much
};

struct RaftNodeOptions {
  NodeId self{};
  Executor executor;
  Clock* clock = nullptr;
  Rng* rng = nullptr;
  MirroredLog* log = nullptr;
  Transport* transport = nullptr;  // nullptr: there are no other nodes
  GroupMetrics* metrics = nullptr;
  Timing timing;
  // A member of a group that is not open here has a message for this node. On the executor.
  std::function<void(GroupId, NodeId from)> unknown_group;
  // Whether that member has confirmed that this node was not put back to an earlier copy; empty: all have. See ElectionGuard.
  std::function<bool(NodeId)> is_confirmed_by;
  // The states are made durable and the log is cut each time it has grown by this much.
  std::uint64_t checkpoint_log_bytes = 64 * MiB;
  // Entries that all groups together keep in memory for members that are behind; others get a copy of the state. A group may use
  // what the others leave, up to 32 MiB. A group of one member needs none and keeps next to none.
  std::uint64_t entry_memory_bytes = 128 * MiB;
};

class Journal;
class NodeGroup;

// Which entries the log is to have that the states have too: those that are in memory for members that are behind, or none.
enum class Keep { recent, nothing };

// Behind the first entry there might be, so that the library knows that entry to be missing.
inline constexpr std::uint64_t kBaseIndex = 2;

class RaftNode {
 public:
  static task<Result<std::unique_ptr<RaftNode>>> open(RaftNodeOptions options);
  ~RaftNode();

  // The entries that the log has of a group, for a state that is behind; to be used on the executor.
  EntryReader& entries(GroupId group);
  // Whether the log has anything of the group; all of which it has.
  bool knows(GroupId group) const;
  std::vector<GroupId> known() const;  // without those that are dropped
  bool is_dropped(GroupId group) const;  // durably
  std::vector<GroupId> dropped() const;

  // Starts the group. One that the log does not know is founded with `founders`, which must be the same on each of them;
  // with none it waits for a leader that adds this node. Other groups than 0 begin with a state, see found(): whoever opens one
  // with `founders` and has nothing of it votes, and waits for its state. Returns when a group that this node leads alone has
  // applied its log.
  // Where that fails for what the log has, the group is unusable until the node is opened again.
  task<Result<RaftGroup*>> open_group(GroupId group, ReplicatedState& state, std::vector<Member> founders);
  bool is_unusable(GroupId group) const { return unusable_.contains(group); }

  // Founds a group that has a state before it has a log: the state holds everything up to entry kBaseIndex, the same on each of
  // the founders. Who has no such state gets one from who leads the group. Durable; open_group() follows.
  task<Result<void>> found(GroupId group, std::vector<Member> founders);
  // Closes an open group for good and frees its part of the log. The caller clears its state once is_dropped().
  // A dropped group can be opened again with an empty state. It then takes no part in elections until a leader has sent it a
  // state from after the removal: a member that missed the removal must not be elected with the vote of an empty log.
  // conflict, and nothing is changed: the node may have been added again since the removal.
  task<Result<void>> drop_group(GroupId group, Removal removal);
  // Tries at once, and for a while again and again, to be the first leader of an open group.
  void campaign(GroupId group);

  // A message of another member. Anything that cannot be one is dropped. Thread-safe.
  void receive(NodeId from, GroupId group, std::string message);

  // Makes the states durable and cuts the log behind them: now, or before long.
  task<Result<void>> checkpoint(Keep keep = Keep::recent);
  // Nothing is left in the log of what was in it before the call. unavailable: something still needs it.
  task<Result<void>> forget();
  void checkpoint_soon();
  // Takes a drive of the log out, as after a failed sync.
  task<void> fail_log_drive(std::size_t drive, std::string why);
  // MirroredLog::suspend() and resume(), between two appends.
  task<void> suspend_log_drive(std::size_t drive);
  task<Result<void>> resume_log_drive(std::size_t drive);
  // The log took something it cannot take back or is lost: this node is no member any more until it is opened again.
  // Thread-safe.
  std::optional<Error> failure() const;

  // Lets other members lead what this node leads, as far as they can take it over within that time.
  task<void> hand_over(Duration within);

  // Proposals that wait are still committed where that needs nobody else, new ones are refused. Makes the states durable.
  task<void> stop();

 private:
  explicit RaftNode(RaftNodeOptions options);
  task<void> tick();
  void share_entry_memory();
  task<void> make_checkpoints();
  void on_durable();
  void fail(const Error& error);

  RaftNodeOptions options_;
  std::unique_ptr<Journal> journal_;
  std::map<GroupId, std::unique_ptr<NodeGroup>> groups_;
  std::vector<std::unique_ptr<NodeGroup>> closed_;  // dropped ones, without their entries: other threads may still call them
  std::set<GroupId> dropping_;  // closed, and the log does not have the mark yet
  std::set<GroupId> unusable_;
  Gate gate_;
  Turn checkpoint_turn_;
  Event checkpoint_due_;
  std::uint64_t checkpoint_at_ = 0;  // bytes of the log
  std::uint64_t tight_at_ = 0;       // and when it finds no space for another segment
  bool stopping_ = false;
  bool stopped_ = false;

  mutable std::mutex mutex_;
  std::optional<Error> failure_;
};

}  // namespace gabion::metadata::raft
