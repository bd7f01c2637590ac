// A member that was put back to an earlier copy has forgotten entries that it acknowledged, so a majority that includes it may
// elect a leader without them. Until such a member has caught up with a leader, ElectionGuard lets it vote, or be elected, only
// for a log that is as recent as those of all other voters. It learns their logs from their requests for votes.
#pragma once

#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "metadata/raft/message.h"

namespace gabion::metadata::raft {

class ElectionGuard {
 public:
  // `is_confirmed_by`: as in RaftNodeOptions.
  ElectionGuard(NodeId self, std::function<bool(NodeId)> is_confirmed_by)
      : self_(self), is_confirmed_by_(std::move(is_confirmed_by)) {}

  void sent(const Message& message);
  // Whether the library may be given a message that was received.
  bool admits(NodeId from, const Message& message, const std::vector<Member>& members);
  void set_caught_up() { is_confirmed_by_ = nullptr; }

 private:
  using LogEnd = std::pair<std::uint64_t, std::uint64_t>;  // term and index

  const NodeId self_;
  std::function<bool(NodeId)> is_confirmed_by_;
  std::map<NodeId, LogEnd> logs_;  // since a leader was last heard
};

}  // namespace gabion::metadata::raft
