// Storage classes: how many drives a block of each is on, and what is stored in it.
#include <fmt/format.h>

#include <set>

#include "common/encoding.h"
#include "tools/admin/change.h"
#include "tools/admin/commands.h"

namespace gabion::admin {

int class_list(Session& session) {
  const Answer answer = session.client.get("classes");
  const int shown = session.show_table(answer, [&](const boost::json::object& body) {
    const auto& items = list_of(body, "items");
    const auto is_remote = [](const auto& item) { return item.is_object() && item.get_object().contains("remote"); };
    const bool has_remotes = std::ranges::any_of(items, is_remote);
    std::vector<std::string> row{"CLASS", "CODE", "OBJECTS", "STORED", "ROOM FOR"};
    if (has_remotes) row.insert(row.end(), {"AT REMOTE", "REMOTE"});
    Table table(row);
    for (const auto& item : items) {
      if (!item.is_object()) continue;
      const auto& known = item.get_object();
      row = {text_of(known, "name"), text_of(known, "code"), std::to_string(number_of(known, "objects")),
             session.size_of(known, "bytes"), is_remote(item) ? "-" : session.size_of(known, "availableBytes")};
      if (has_remotes) row.push_back(is_remote(item) ? session.size_of(known, "remoteBytes") : "-");
      if (has_remotes) row.push_back(or_dash(text_of(known, "remote")));
      table.add(row);
    }
    return table;
  });
  std::set<std::string> told;
  for (const auto& item : list_of(answer.body, "items")) {
    if (item.is_object() && item.get_object().contains("belowRule") && !session.options.json) {
      const auto text = [&](std::string_view name) { return text_of(item.get_object(), name); };
      session.note(fmt::format("{} ({}) does not survive the loss of a {}.\n", text("name"), text("code"), text("belowRule")));
    }
    const std::string limit = item.is_object() ? text_of(item.get_object(), "roomLimit") : "";
    if (session.options.json || limit.empty() || !told.insert(limit).second) continue;
    session.note(fmt::format("The room for {} is {}.\n", text_of(item.get_object(), "code"), limit));
  }
  return shown;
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
