// The commands `gabion admin place`.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <memory>
#include <set>

#include "tools/admin/command_line.h"

namespace gabion::admin {
namespace {

Table place_table(const boost::json::object& body) {
  Table table({"NAME", "LOCATION", "STATE", "FINDINGS"});
  for (const auto& item : list_of(body, "items")) {
    const boost::json::object& place = item.as_object();
    std::vector<std::string> findings = {text_of(place, "heldBecause"), joined(list_of(place, "hazards"), "; "),
                                         joined(list_of(place, "notes"), "; ")};
    std::erase(findings, "");
    table.add({text_of(place, "name"), text_of(place, "location"), text_of(place, "state"),
               or_dash(fmt::format("{}", fmt::join(findings, "; ")))});
  }
  return table;
}

std::set<std::string> held_places(const boost::json::object& body) {
  std::set<std::string> names;
  for (const auto& item : list_of(body, "items")) {
    if (text_of(item.as_object(), "state") == "held") names.insert(text_of(item.as_object(), "name"));
  }
  return names;
}

int show_places(Session& session, const Answer& answer) {
  const int shown = session.show_table(answer, place_table);
  if (shown != 0) return shown;
  if (flag_of(answer.body, "rehearsal")) {
    session.note("This cluster is a rehearsal, and cannot take anything over.\n");
  } else if (!held_places(answer.body).empty()) {
    session.note("If this cluster is the one to keep, stop the other, then: gabion admin place take-over\n");
  }
  const auto& notes = list_of(answer.body, "notes");
  return notes.empty() ? 0 : session.fail(Exit::partial, joined(notes, "; "));
}

int check_places(Session& session) {
  const Answer answer = session.client.post("places/check", {});
  const int shown = show_places(session, answer);
  const auto is_unsafe = [](const boost::json::value& item) { return !list_of(item.as_object(), "hazards").empty(); };
  if (shown != 0 || std::ranges::none_of(list_of(answer.body, "items"), is_unsafe)) return shown;
  return session.fail(Exit::job_failed, "a place is unsafe");
}

int take_places_over(Session& session, const std::optional<std::string>& name) {
  Answer answer = session.client.get("places");
  if (answer.exit != Exit::ok) return session.fail(answer);
  const std::set<std::string> names = name ? std::set{*name} : held_places(answer.body);
  if (names.empty() && flag_of(answer.body, "rehearsal")) {
    return session.fail(Exit::refused, "a rehearsal cannot take anything over; recover on empty drives, without --rehearsal");
  }
  if (names.empty()) session.note("No place is held.\n");
  const std::string question = printable(fmt::format(
      "This cluster will write to and erase from {}. Any other cluster that uses them stops doing so, and can lose the objects "
      "of its remote classes.",
      fmt::join(names, ", ")));
  // The server refuses a rehearsal, so there is nothing to ask.
  const bool asks = !names.empty() && !session.options.yes && !flag_of(answer.body, "rehearsal");
  if (asks && !session.terminal.confirm(question + " Continue?")) {
    return session.fail(Exit::no_change, question + " Nothing was taken over; pass --yes to confirm without a terminal");
  }
  boost::json::array notes;
  for (const std::string& each : names) {
    boost::json::object body;
    body["name"] = each;
    answer = session.client.post("places/take-over", body);
    if (answer.exit != Exit::ok) return session.fail(answer);
    std::ranges::copy(list_of(answer.body, "notes"), std::back_inserter(notes));
  }
  answer.body["notes"] = std::move(notes);
  return show_places(session, answer);
}

}  // namespace

void add_place_commands(CLI::App& app, Options& options, const AddVerb& verb) {
  CLI::App* noun = app.add_subcommand("place", "Check and take over the targets of backups, remote classes and replication");
  noun->require_subcommand(1)->fallthrough();
  verb(noun, "ls", "List the places, and whether this cluster may write to them",
       [](Session& session) { return show_places(session, session.client.get("places")); });
  verb(noun, "check", "Probe every place for expiry rules, unreadable classes and overlaps", check_places);
  const auto name = std::make_shared<std::optional<std::string>>();
  CLI::App* take = verb(noun, "take-over", "Make this cluster the owner, after a recovery, a rollback or a move",
                        [name](Session& session) { return take_places_over(session, *name); });
  take->add_option("NAME", *name, "such as backup/main; default: all that are held");
  take->add_flag("-y,--yes", options.yes, "do not ask for confirmation");
}

}  // namespace gabion::admin
