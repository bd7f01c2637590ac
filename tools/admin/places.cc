// The commands `gabion admin place`.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <memory>
#include <set>

#include "common/typed.h"
#include "server/admin/backup/place_documents.h"
#include "tools/admin/command_line.h"
#include "tools/admin/typed_answer.h"

namespace gabion::admin {
namespace {

// At a terminal, the findings follow the table, which would shorten them.
std::string place_list_text(const Session& session, const doc::PlaceList& list) {
  Table piped({"NAME", "LOCATION", "STATE", "FINDINGS"}), shown({"NAME", "LOCATION", "STATE"});
  std::string below;
  for (const doc::Place& place : list.items) {
    std::vector<std::string> findings = {place.held_because, joined(place.hazards, "; "), joined(place.notes, "; ")};
    std::erase(findings, "");
    piped.add({place.name, place.location, doc::word_of(place.state), or_dash(joined(findings, "; "))});
    shown.add({place.name, place.location, doc::word_of(place.state)});
    for (const std::string& finding : findings) below += printable(place.name + ": " + finding) + "\n";
  }
  return session.terminal.out_is_terminal ? session.aligned(shown) + below : piped.tab_separated();
}

std::set<std::string> held_places(const doc::PlaceList& list) {
  std::set<std::string> names;
  for (const doc::Place& place : list.items) {
    if (place.state == doc::PlaceState::held) names.insert(place.name);
  }
  return names;
}

int show_places(Session& session, const Reply<doc::PlaceList>& reply) {
  const int shown = show(session, reply, place_list_text);
  if (shown != 0) return shown;
  if (reply.value.rehearsal) {
    session.note("This cluster is a rehearsal, and cannot take anything over.\n");
  } else if (!held_places(reply.value).empty()) {
    session.note("If this cluster is the one to keep, stop the other, then: gabion admin place take-over\n");
  }
  return reply.value.notes.empty() ? 0 : session.fail(Exit::partial, joined(reply.value.notes, "; "));
}

int check_places(Session& session) {
  const auto reply = call(session, doc::kCheckPlaces);
  const int shown = show_places(session, reply);
  if (shown != 0 || std::ranges::all_of(reply.value.items, [](const doc::Place& place) { return place.hazards.empty(); }))
    return shown;
  return session.fail(Exit::job_failed, "an external target is unsafe");
}

int take_places_over(Session& session, const std::optional<std::string>& name) {
  auto answer = call(session, doc::kListPlaces);
  if (answer.exit != Exit::ok) return session.fail(answer);
  const std::set<std::string> names = name ? std::set{*name} : held_places(answer.value);
  if (names.empty() && answer.value.rehearsal) {
    return session.fail(Exit::refused, "a rehearsal cannot take anything over; recover on empty drives, without --rehearsal");
  }
  if (names.empty()) session.note("No external target is held.\n");
  const std::string question = printable(fmt::format(
      "This cluster will write to and erase from {}. Any other cluster that uses them stops doing so, and can lose the objects "
      "of its remote classes.",
      fmt::join(names, ", ")));
  // The server refuses a rehearsal, so there is nothing to ask.
  const bool asks = !names.empty() && !session.options.yes && !answer.value.rehearsal;
  if (asks && !session.terminal.confirm(question + " Continue?")) {
    return session.not_confirmed(question + " Nothing was taken over");
  }
  std::vector<std::string> notes;
  for (const std::string& each : names) {
    answer = call(session, doc::kTakePlaceOver, {}, {each});
    if (answer.exit != Exit::ok) return session.fail(answer);
    std::ranges::copy(answer.value.notes, std::back_inserter(notes));
  }
  answer.body["notes"] = doc::to_json(answer.value.notes = notes);
  return show_places(session, answer);
}

}  // namespace

void add_place_commands(CLI::App& app, Options& options, const AddVerb& verb) {
  CLI::App* noun = app.add_subcommand("place", "Check and take over the targets of backups, remote classes and replication");
  noun->require_subcommand(1)->fallthrough();
  verb(noun, "ls", "List the external targets, and whether this cluster may write to them",
       [](Session& session) { return show_places(session, call(session, doc::kListPlaces)); });
  verb(noun, "check", "Probe every external target for expiry rules, unreadable classes and overlaps", check_places);
  const auto name = std::make_shared<std::optional<std::string>>();
  CLI::App* take = verb(noun, "take-over", "Make this cluster the owner, after a recovery, a rollback or a move",
                        [name](Session& session) { return take_places_over(session, *name); });
  take->add_option("NAME", *name, "such as backup/main; default: all that are held");
  take->add_flag("-y,--yes", options.yes, "do not ask for confirmation");
}

}  // namespace gabion::admin
