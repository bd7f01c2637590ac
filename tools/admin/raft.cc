#include <fmt/format.h>

#include "server/admin/cluster/group_documents.h"
#include "tools/admin/commands.h"

namespace gabion::admin {

int raft_status(Session& session) {
  return show(session, call(session, doc::kGetRaft), [](const Session&, const doc::RaftStatus& status) {
    Table table({"GROUP", "TERM", "COMMITTED", "APPLIED", "MEMBER", "ROLE", "MATCHED", "BEHIND"});
    for (const doc::RaftGroup& group : status.items) {
      for (const doc::RaftMember& member : group.members) {
        table.add({std::to_string(group.group), std::to_string(group.term), std::to_string(group.committed),
                   std::to_string(group.applied), member.node, member.leader ? "leader" : doc::word_of(member.role),
                   count_text(member.matched), count_text(member.behind)});
      }
    }
    return table;
  });
}

int raft_transfer(Session& session, std::uint64_t group, const std::string& to) {
  return show(session, call(session, doc::kTransferLeader, {}, {to, group}),
              [](const Session&, const doc::Transferred& done) { return "leader\t" + done.leader + "\n"; });
}

}  // namespace gabion::admin
