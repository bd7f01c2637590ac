#include <fmt/format.h>

#include "tools/admin/commands.h"

namespace gabion::admin {
namespace {

void add_row(const Session& session, Table& table, const std::string& name, const boost::json::object& space,
             std::string saved = "-", std::string stored = "-") {
  table.add({name, session.size_of(space, "rawBytes"), session.size_of(space, "usedBytes"),
             used_percent(space), session.size_of(space, "availableBytes"), session.size_of(space, "usableAvailableBytes"),
             std::move(saved), session.size_of(space, "reclaimableBytes"), std::move(stored)});
}

}  // namespace

int capacity(Session& session) {
  const Answer answer = session.client.get("capacity");
  const int shown = session.show_table(answer, [&](const boost::json::object& body) {
    Table table({"NODE", "RAW", "USED", "USED%", "FREE", fmt::format("FREE AT {}", text_of(body, "storageClass")), "SAVED",
                 "RECLAIMABLE", "STORED"});
    for (const auto& item : list_of(body, "nodes")) {
      if (item.is_object()) add_row(session, table, text_of(item.get_object(), "name"), item.get_object());
    }
    std::uint64_t saved = 0;
    for (const Saving& saving : {kDeduplication, kCompression}) {
      for (const auto& item : list_of(body, saving.list)) saved += number_of(item.get_object(), "savedBytes");
    }
    add_row(session, table, "total", object_of(body, "total"), session.size(saved),
            body.contains("storedBytes") ? session.size_of(body, "storedBytes") : "-");
    if (body.contains("remoteBytes")) {
      table.add({"at remotes", "-", "-", "-", "-", "-", "-", "-", session.size_of(body, "remoteBytes")});
    }
    return table;
  });
  const std::string limit = text_of(answer.body, "roomLimit");
  if (!session.options.json && !limit.empty()) session.note(fmt::format("The room is {}.\n", limit));
  return shown;
}

}  // namespace gabion::admin
