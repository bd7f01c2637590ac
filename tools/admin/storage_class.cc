// Storage classes: how many drives a block of each is on, and what is stored in it.
#include <fmt/format.h>

#include "common/encoding.h"
#include "tools/admin/change.h"
#include "tools/admin/commands.h"

namespace gabion::admin {

int class_list(Session& session) {
  return session.show_table(session.client.get("classes"), [&](const boost::json::object& body) {
    Table table({"CLASS", "CODE", "OBJECTS", "STORED", "ROOM FOR"});
    for (const auto& item : list_of(body, "items")) {
      if (!item.is_object()) continue;
      const auto& known = item.get_object();
      table.add({text_of(known, "name"), text_of(known, "code"), std::to_string(number_of(known, "objects")),
                 session.size_of(known, "bytes"), session.size_of(known, "availableBytes")});
    }
    return table;
  });
}

int class_set(Session& session, const std::string& name, const std::string& code) {
  boost::json::object change;
  change["kind"] = "set-class";
  change["class"] = name;
  change["code"] = code;
  return make_change(session, std::move(change), fmt::format("gabion admin class set {} {}", name, code));
}

int class_remove(Session& session, const std::string& name) {
  boost::json::object change;
  change["kind"] = "remove-class";
  change["class"] = name;
  return make_change(session, std::move(change), fmt::format("gabion admin class rm {}", name));
}

int class_default(Session& session, const std::string& tenant, const std::string& name) {
  const std::string path = "tenants/" + percent_encode(tenant, Slash::encode);
  boost::json::object body;
  body["storageClass"] = name;
  return session.show(name.empty() ? session.client.get(path) : session.client.post(path + "/class", body),
                      [](const boost::json::object& shown) { return text_of(shown, "storageClass") + "\n"; });
}

}  // namespace gabion::admin
