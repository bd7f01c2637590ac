// `gabion admin clock`: the time by which the cluster deletes and unlocks.
#include <fmt/format.h>

#include "server/admin/health/health_documents.h"
#include "tools/admin/command_line.h"
#include "tools/admin/typed_answer.h"

namespace gabion::admin {
namespace {

std::string clock_text(const Session&, const doc::ClockStatus& status) {
  return fmt::format("wall      {}\nbelieved  {}\njumped    {}\nbehind    {} s\n", iso_date(status.wall.micros),
                     iso_date(status.believed.micros), status.jumped ? "yes" : "no", status.behind_seconds);
}

int accept_clock(Session& session) {
  const auto before = call(session, doc::kGetClock);
  if (before.exit != Exit::ok) return session.fail(before);
  if (!before.value.jumped && before.value.behind_seconds == 0) {
    show(session, before, clock_text);
    session.note("nothing to do: the clock has not jumped\n");
    return static_cast<int>(Exit::no_change);
  }
  if (!session.options.yes) {
    const std::string wall = iso_date(before.value.wall.micros);
    session.note(fmt::format("Everything that expires until {} will be deleted or unlocked.\n", wall));
  }
  if (session.options.yes || session.terminal.confirm("Is that the present time?")) {
    return show(session, call(session, doc::kAcceptClock), clock_text);
  }
  session.note("Accept:  gabion admin clock accept --yes\n");
  return static_cast<int>(Exit::no_change);
}

}  // namespace

void add_clock_commands(CLI::App& app, bool& yes, const AddVerb& verb) {
  CLI::App* const clock = app.add_subcommand("clock", "Inspect the time by which things expire")->require_subcommand(1);
  verb(clock, "status", "Show the wall clock and the believed time",
       [](Session& session) { return show(session, call(session, doc::kGetClock), clock_text); });
  verb(clock, "accept", "Believe the wall clock after it has jumped", accept_clock)
      ->add_flag("-y,--yes", yes, "accept without confirmation");
}

}  // namespace gabion::admin
