// `gabion admin compact`: has all drives free the space of their garbage, and waits for that.
#include <fmt/format.h>

#include <algorithm>

#include "tools/admin/change.h"
#include "tools/admin/command_line.h"

namespace gabion::admin {
namespace {

bool is_partial(const doc::Compaction& compaction) {
  return std::ranges::any_of(compaction.items, [](const auto& node) { return node.error || !node.skipped_drives.empty(); });
}

std::string compaction_line(const Session& session, const doc::Compaction& compaction) {
  std::uint64_t left = 0;
  std::string errors;
  for (const doc::NodeCompaction& node : compaction.items) {
    left += node.reclaimable_bytes;
    if (node.error) errors += fmt::format("; {} was not reached: {}", node.node, *node.error);
    for (const std::string& drive : node.skipped_drives) errors += fmt::format("; {} is down", drive);
  }
  return fmt::format("{} of garbage is left{}", session.size(left), errors);
}

int run_compaction(Session& session) {
  const auto started = call(session, doc::kStartCompaction);
  if (started.exit != Exit::ok) return session.fail(started);
  const auto line = [&session](const doc::Compaction& now) { return compaction_line(session, now); };
  const auto end = [&](const Reply<doc::Compaction>& now) -> std::optional<int> {
    if (std::ranges::any_of(now.value.items, &doc::NodeCompaction::running)) return std::nullopt;
    session.show(now, [&](const auto&) { return line(now.value) + "\n"; });
    return static_cast<int>(is_partial(started.value) || is_partial(now.value) ? Exit::partial : Exit::ok);
  };
  return follow(session, doc::kGetCompaction, {}, "the compaction", "gabion admin capacity", line, end);
}

}  // namespace

void add_compact_command(CLI::App& app, const AddVerb& verb) {
  verb(&app, "compact", "Free the space of collected data now; exits with 8 if a node or drive is down", run_compaction);
}

}  // namespace gabion::admin
