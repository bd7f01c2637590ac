// Storage classes: how many drives a block of each is on, and what is stored in it.
#include <fmt/format.h>

#include <set>

#include "tools/admin/change.h"
#include "tools/admin/commands.h"
#include "tools/admin/unfinished.h"

namespace gabion::admin {

int class_list(Session& session) {
  const auto answer = call(session, doc::kListClasses);
  const int shown = show(session, answer, [](const Session& s, const doc::StorageClassList& list) {
    const bool has_remotes = std::ranges::any_of(list.items, [](const auto& known) { return known.remote.has_value(); });
    std::vector<std::string> row{"CLASS", "CODE", "OBJECTS", "STORED", "ROOM FOR"};
    if (has_remotes) row.insert(row.end(), {"AT REMOTE", "REMOTE"});
    Table table(row);
    for (const doc::StorageClass& known : list.items) {
      row = {known.name, known.code, std::to_string(known.objects), s.size(known.bytes),
             known.remote ? "-" : s.size(known.available_bytes)};
      if (has_remotes) row.push_back(known.remote ? s.size(known.remote_bytes.value_or(0)) : "-");
      if (has_remotes) row.push_back(known.remote.value_or("-"));
      table.add(row);
    }
    return table;
  });
  if (session.options.json) return shown;
  note_unfinished_in(session, answer.value.items);
  std::set<std::string> told;
  for (const doc::StorageClass& known : answer.value.items) {
    if (known.below_rule) {
      session.note(fmt::format("{} ({}) does not survive the loss of a {}.\n", known.name, known.code, *known.below_rule));
    }
    if (!known.room_limit || !told.insert(*known.room_limit).second) continue;
    session.note(fmt::format("The room for {} is {}.\n", known.code, *known.room_limit));
  }
  return shown;
}

int class_set(Session& session, const std::string& name, const std::string& code) {
  return make_change(session, {.kind = serve::ChangeKind::set_class, .class_ = name, .code = code},
                     fmt::format("gabion admin class set {} {}", name, code));
}

int class_remove(Session& session, const std::string& name) {
  return make_change(session, {.kind = serve::ChangeKind::remove_class, .class_ = name}, "gabion admin class rm " + name);
}

int class_default(Session& session, const std::string& tenant, const std::string& name) {
  const auto reply =
      name.empty() ? call(session, doc::kGetTenant, {tenant}) : call(session, doc::kSetDefaultClass, {tenant}, {name});
  return show(session, reply, [](const Session&, const doc::Tenant& shown) { return shown.storage_class + "\n"; });
}

}  // namespace gabion::admin
