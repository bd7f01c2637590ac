#include "tools/admin/commands.h"

namespace gabion::admin {

int lifecycle_status(Session& session) {
  return show(session, call(session, doc::kGetLifecycle), [](const Session& s, const doc::LifecycleStatus& status) {
    Table table({"BUCKET", "STATE", "NODE", "STARTED", "SEEN", "EXPIRED", "VERSIONS", "UPLOADS", "LOCKED", "MOVED", "NOT MOVED"});
    table.spare({"NODE", "SEEN", "STARTED"});
    using std::to_string;
    for (const doc::LifecycleScan& scan : status.items) {
      const std::string started = scan.node.empty() ? "-" : ago(scan.started, s.clock.wall());
      table.add({scan.bucket, doc::word_of(scan.state), or_dash(scan.node), started, to_string(scan.seen),
                 to_string(scan.expired), to_string(scan.removed_versions), to_string(scan.aborted_uploads),
                 to_string(scan.locked), to_string(scan.moved), to_string(scan.not_moved)});
    }
    return table;
  });
}

}  // namespace gabion::admin
