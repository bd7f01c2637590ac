#include <fmt/format.h>

#include "common/text.h"
#include "tools/admin/change.h"
#include "tools/admin/commands.h"

namespace gabion::admin {
namespace {

int show_repair(Session& session, const Answer& answer) {
  return session.show(answer, [&](const boost::json::object& body) {
    const std::uint64_t waiting = number_of(body, "waitingBlocks"), rate = number_of(body, "bytesPerSecond");
    const bool paused = flag_of(body, "paused");
    if (!session.terminal.out_is_terminal) {
      std::string out = fmt::format("waitingBlocks\t{}\npaused\t{}\nbytesPerSecond\t{}\n", waiting, paused, rate);
      for (const auto& item : list_of(body, "jobs")) {
        if (item.is_object()) out += fmt::format("job\t{}\n", text_of(item.get_object(), "name"));
      }
      return out;
    }
    std::string out = waiting == 0 ? "no blocks are waiting for repair\n"
                                   : fmt::format("{} blocks have missing shards and are waiting for repair\n", waiting);
    if (paused) out += "repair, rebalance and scrub are paused; resume with: gabion admin repair resume\n";
    if (rate != 0) out += fmt::format("each node is limited to {}/s\n", session.size_of(body, "bytesPerSecond"));
    for (const auto& item : list_of(body, "jobs")) {
      if (item.is_object()) out += job_line(session, item.get_object()) + "   " + text_of(item.get_object(), "reason") + "\n";
    }
    return out;
  });
}

}  // namespace

int repair_status(Session& session) { return show_repair(session, session.client.get("repair")); }

int repair_pause(Session& session, bool paused) {
  boost::json::object body;
  body["paused"] = paused;
  return show_repair(session, session.client.post("repair", body));
}

int repair_rate(Session& session, const std::string& rate) {
  const auto bytes = rate == "auto" ? std::optional<std::uint64_t>(0) : parse_size(rate);
  if (!bytes || (*bytes == 0 && rate != "auto")) {
    session.terminal.err(fmt::format("gabion admin: '{}' is not a rate; use a size such as 50MiB, or auto\n", rate));
    return static_cast<int>(Exit::usage);
  }
  boost::json::object body;
  body["bytesPerSecond"] = *bytes;
  return show_repair(session, session.client.post("repair", body));
}

}  // namespace gabion::admin
