// `gabion admin compact`: has all drives free the space of their garbage, and waits for that.
#include <fmt/format.h>

#include <algorithm>

#include "tools/admin/change.h"
#include "tools/admin/command_line.h"

namespace gabion::admin {
namespace {

bool any_compaction(const boost::json::object& body, const std::function<bool(const boost::json::object&)>& condition) {
  return std::ranges::any_of(list_of(body, "items"),
                             [&](const auto& item) { return item.is_object() && condition(item.get_object()); });
}

std::string compaction_line(const Session& session, const boost::json::object& body) {
  std::uint64_t left = 0;
  std::string errors;
  for (const auto& item : list_of(body, "items")) {
    if (!item.is_object()) continue;
    const boost::json::object& node = item.get_object();
    left += number_of(node, "reclaimableBytes");
    if (node.contains("error")) errors += fmt::format("; {} was not reached: {}", text_of(node, "node"), text_of(node, "error"));
    for (const auto& drive : list_of(node, "skippedDrives")) {
      if (drive.is_string()) errors += fmt::format("; {} is down", std::string_view(drive.get_string()));
    }
  }
  return fmt::format("{} of garbage is left{}", session.size(left), errors);
}

int run_compaction(Session& session) {
  const Answer started = session.client.post("compact", {});
  if (started.exit != Exit::ok) return session.fail(started);
  const auto has_error = [](const boost::json::object& node) {
    return node.contains("error") || !list_of(node, "skippedDrives").empty();
  };
  Followed followed;
  followed.path = "compact";
  followed.what = "the compaction";
  followed.command = "gabion admin capacity";
  followed.line = [&session](const boost::json::object& body) { return compaction_line(session, body); };
  followed.end = [&](const boost::json::object& body) -> std::optional<int> {
    if (any_compaction(body, [](const boost::json::object& node) { return flag_of(node, "running"); })) return std::nullopt;
    session.show({Exit::ok, "", body}, [&](const boost::json::object& last) { return compaction_line(session, last) + "\n"; });
    return static_cast<int>(any_compaction(started.body, has_error) || any_compaction(body, has_error) ? Exit::partial
                                                                                                       : Exit::ok);
  };
  return follow(session, followed);
}

}  // namespace

void add_compact_command(CLI::App& app, const AddVerb& verb) {
  verb(&app, "compact", "Free the space of collected data now; exits with 8 if a node or drive is down", run_compaction);
}

}  // namespace gabion::admin
