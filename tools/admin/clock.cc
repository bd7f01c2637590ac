// `gabion admin clock`: the time by which the cluster deletes and unlocks.
#include <fmt/format.h>

#include "tools/admin/command_line.h"

namespace gabion::admin {
namespace {

std::string clock_text(const boost::json::object& body) {
  return fmt::format("wall      {}\nbelieved  {}\njumped    {}\nbehind    {} s\n", text_of(body, "wall"),
                     text_of(body, "believed"), flag_of(body, "jumped") ? "yes" : "no", number_of(body, "behindSeconds"));
}

int accept_clock(Session& session) {
  const Answer before = session.client.get("clock");
  if (before.exit != Exit::ok) return session.fail(before);
  if (!flag_of(before.body, "jumped") && number_of(before.body, "behindSeconds") == 0) {
    session.show(before, clock_text);
    session.note("nothing to do: the clock has not jumped\n");
    return static_cast<int>(Exit::no_change);
  }
  if (session.options.yes) return session.show(session.client.post("clock/accept", {}), clock_text);
  session.note(fmt::format("Everything that expires until {} will be deleted or unlocked.\n", text_of(before.body, "wall")));
  if (session.terminal.confirm("Is that the present time?"))
    return session.show(session.client.post("clock/accept", {}), clock_text);
  session.note("Accept:  gabion admin clock accept --yes\n");
  return static_cast<int>(Exit::no_change);
}

}  // namespace

void add_clock_commands(CLI::App& app, bool& yes, const AddVerb& verb) {
  CLI::App* const clock = app.add_subcommand("clock", "Inspect the time by which things expire")->require_subcommand(1);
  verb(clock, "status", "Show the wall clock and the believed time",
       [](Session& session) { return session.show(session.client.get("clock"), clock_text); });
  verb(clock, "accept", "Believe the wall clock after it has jumped", accept_clock)
      ->add_flag("-y,--yes", yes, "accept without confirmation");
}

}  // namespace gabion::admin
