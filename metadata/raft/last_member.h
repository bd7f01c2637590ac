// Continues Raft groups from one member when the others are lost. That gives up Raft's guarantee: entries that only the others
// had are gone. Both functions work on the log of a stopped node, on `executor`, which must be one thread.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "common/clock.h"
#include "metadata/log/log.h"
#include "metadata/raft/raft.h"

namespace gabion::metadata::raft {

struct LoggedGroup {
  GroupId group = 0;
  std::vector<Member> members;  // as the end of the log has them
  std::uint64_t last_index = 0;
  std::multimap<std::uint64_t, std::string> commands;  // that the log still has, by the index of their entry
};

// The groups of which this node has a state, ascending.
task<Result<std::vector<LoggedGroup>>> survey_groups(MirroredLog& log, Executor executor, Clock& clock);

// Appends to each of `groups` an entry that makes `self` its only member. Durable, and harmless when repeated.
task<Result<void>> become_only_member(MirroredLog& log, Executor executor, Clock& clock, NodeId self,
                                      std::vector<GroupId> groups);

}  // namespace gabion::metadata::raft
