#include <fmt/format.h>

#include <algorithm>

#include "tools/admin/change.h"
#include "tools/admin/commands.h"

namespace gabion::admin {
namespace {

std::string ring_text(const Session& session, const doc::Ring& ring) {
  const auto all = static_cast<double>(std::max<std::uint64_t>(1, ring.partitions * ring.width));
  Table table({"DRIVE", "STATE", "WEIGHT", "PLACES", "SHARE"});
  for (const doc::Drive& drive : ring.drives) {
    table.add({drive.name, doc::word_of(drive.state), fmt::format("{:.1f}", drive.weight), std::to_string(drive.places),
               percent(static_cast<double>(drive.places) / all)});
  }
  if (!session.terminal.out_is_terminal) return table.tab_separated();
  std::string out = fmt::format("epoch {}   {} partitions of {} places   imbalance {}   {} crowded rows\n", ring.epoch,
                                ring.partitions, ring.width, percent(ring.imbalance), ring.crowded_rows);
  std::string previous;
  for (const std::uint64_t epoch : ring.previous_epochs) previous += " " + std::to_string(epoch);
  if (!previous.empty()) out += fmt::format("blocks of epoch{} are still being moved\n", previous);
  return out + session.aligned(table);
}

// A rebalance may widen the class, and nodes then keep more copies of the metadata on their data drives.
int wait_for_further_copies(Session& session) {
  const auto line = [](const doc::DriveList&) { return "copying the metadata"; };
  const auto is_pending = [](const doc::Drive& drive) {
    return drive.state == doc::Presence::up && drive.metadata_only != true && drive.pending_metadata_copies.value_or(0) != 0;
  };
  const auto end = [&](const Reply<doc::DriveList>& drives) -> std::optional<int> {
    if (std::ranges::any_of(drives.value.items, is_pending)) return std::nullopt;
    return static_cast<int>(Exit::ok);
  };
  return follow(session, doc::kListDrives, {}, "copying the metadata", "gabion admin cluster status", line, end);
}

}  // namespace

int ring_show(Session& session) { return show(session, call(session, doc::kGetRing), ring_text); }

int ring_rebalance(Session& session, std::uint32_t partitions) {
  doc::Change change{serve::ChangeKind::rebalance};
  std::string command = "gabion admin ring rebalance";
  if (partitions != 0) {
    change.partitions = partitions;
    command += fmt::format(" --partitions {}", partitions);
  }
  return make_change(session, std::move(change), command, [&] { return wait_for_further_copies(session); });
}

}  // namespace gabion::admin
