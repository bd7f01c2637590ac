#include <fmt/format.h>

#include "tools/admin/commands.h"
#include "tools/admin/unfinished.h"

namespace gabion::admin {
namespace {

Table capacity_table(const Session& session, const doc::Capacity& all) {
  Table table({"NODE", "RAW", "USED", "USED%", "FREE", "FREE AT " + all.storage_class, "SAVED", "RECLAIMABLE", "STORED"});
  const auto size = [&](doc::Nullable<std::uint64_t> bytes) { return size_text(session, bytes); };
  const auto add = [&](const std::string& name, const doc::Space& space, std::string saved, std::string stored) {
    table.add({name, size(space.raw_bytes), size(space.used_bytes), used_percent(space), size(space.available_bytes),
               size(space.usable_available_bytes), std::move(saved), size(space.reclaimable_bytes), std::move(stored)});
  };
  for (const doc::NodeCapacity& node : all.nodes) add(node.name, node, "-", "-");
  std::uint64_t saved = 0;
  for (const doc::Deduplicated& tenant : all.deduplicated) saved += tenant.saved_bytes;
  for (const doc::Compressed& tenant : all.compressed) saved += tenant.saved_bytes;
  add("total", all.total, session.size(saved), size({all.stored_bytes}));
  if (all.remote_bytes) table.add({"at remotes", "-", "-", "-", "-", "-", "-", "-", session.size(*all.remote_bytes)});
  return table;
}

}  // namespace

std::string used_percent(const doc::Space& space) {
  if (!space.raw_bytes.value) return "-";
  const std::uint64_t raw = *space.raw_bytes.value, used = space.used_bytes.value.value_or(0);
  return percent(raw == 0 ? 0 : static_cast<double>(used) / static_cast<double>(raw));
}

int capacity(Session& session) {
  const auto answer = call(session, doc::kGetCapacity);
  const int shown = show(session, answer, capacity_table);
  if (!session.options.json && answer.value.room_limit) session.note(fmt::format("The room is {}.\n", *answer.value.room_limit));
  note_unfinished(session, {{"all buckets", answer.value.upload_bytes}});
  return shown;
}

}  // namespace gabion::admin
