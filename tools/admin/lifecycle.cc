#include "tools/admin/commands.h"

namespace gabion::admin {

int lifecycle_status(Session& session) {
  return session.show_table(session.client.get("lifecycle"), [&](const boost::json::object& body) {
    Table table({"BUCKET", "STATE", "NODE", "STARTED", "SEEN", "EXPIRED", "VERSIONS", "UPLOADS", "LOCKED", "MOVED", "NOT MOVED"});
    for (const auto& item : list_of(body, "items")) {
      if (!item.is_object()) continue;
      const auto& walk = item.get_object();
      const auto count = [&](std::string_view name) { return std::to_string(number_of(walk, name)); };
      table.add({text_of(walk, "bucket"), text_of(walk, "state"), text_of(walk, "node"),
                 ago(text_of(walk, "started"), session.clock.wall()), count("seen"), count("expired"), count("removedVersions"),
                 count("abortedUploads"), count("locked"), count("moved"), count("notMoved")});
    }
    return table;
  });
}

}  // namespace gabion::admin
