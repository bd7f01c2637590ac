#include <fmt/format.h>

#include <algorithm>

#include "tools/admin/change.h"
#include "tools/admin/commands.h"

namespace gabion::admin {
namespace {

Table ring_table(const boost::json::object& body) {
  const std::uint64_t all = std::max<std::uint64_t>(1, number_of(body, "partitions") * number_of(body, "width"));
  Table table({"DRIVE", "STATE", "WEIGHT", "PLACES", "SHARE"});
  for (const auto& item : list_of(body, "drives")) {
    if (!item.is_object()) continue;
    const auto& drive = item.get_object();
    const std::uint64_t places = number_of(drive, "places");
    table.add({text_of(drive, "name"), text_of(drive, "state"), fmt::format("{:.1f}", real_of(drive, "weight")),
               std::to_string(places), percent(static_cast<double>(places) / static_cast<double>(all))});
  }
  return table;
}

std::string ring_head(const boost::json::object& body) {
  std::string out = fmt::format("epoch {}   {} partitions of {} places   imbalance {}   {} crowded rows\n",
                                number_of(body, "epoch"), number_of(body, "partitions"), number_of(body, "width"),
                                percent(real_of(body, "imbalance")), number_of(body, "crowdedRows"));
  std::string previous;
  for (const auto& epoch : list_of(body, "previousEpochs")) previous += " " + boost::json::serialize(epoch);
  if (!previous.empty()) out += fmt::format("blocks of epoch{} are still being moved\n", previous);
  return out;
}

// A rebalance may widen the class, and nodes then keep more copies of the metadata on their data drives.
int wait_for_further_copies(Session& session) {
  Followed followed;
  followed.path = "drives";
  followed.what = "copying the metadata";
  followed.command = "gabion admin cluster status";
  followed.line = [what = followed.what](const boost::json::object&) { return what; };
  followed.end = [](const boost::json::object& body) -> std::optional<int> {
    const auto is_pending = [](const boost::json::value& item) {
      const auto* const drive = item.if_object();
      if (drive == nullptr || text_of(*drive, "state") != "up" || flag_of(*drive, "metadataOnly")) return false;
      return number_of(*drive, "pendingMetadataCopies") != 0;
    };
    if (std::ranges::any_of(list_of(body, "items"), is_pending)) return std::nullopt;
    return static_cast<int>(Exit::ok);
  };
  return follow(session, followed);
}

}  // namespace

int ring_show(Session& session) {
  return session.show(session.client.get("ring"), [&](const boost::json::object& body) {
    if (!session.terminal.out_is_terminal) return ring_table(body).tab_separated();
    return ring_head(body) + ring_table(body).aligned();
  });
}

int ring_rebalance(Session& session, std::uint32_t partitions) {
  boost::json::object change;
  change["kind"] = "rebalance";
  std::string command = "gabion admin ring rebalance";
  if (partitions != 0) {
    change["partitions"] = partitions;
    command += fmt::format(" --partitions {}", partitions);
  }
  return make_change(session, std::move(change), command, [&] { return wait_for_further_copies(session); });
}

}  // namespace gabion::admin
