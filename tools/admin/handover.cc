// `gabion admin user handover`: shows the plan, asks, and applies that plan.
#include <fmt/format.h>

#include <algorithm>

#include "server/admin/disks/handover_documents.h"
#include "tools/admin/commands.h"
#include "tools/admin/typed_answer.h"

namespace gabion::admin {
namespace {

std::ptrdiff_t count_in_state(const doc::Handover& handover, doc::HandoverState state) {
  return std::ranges::count(handover.items, state, &doc::HandoverItem::state);
}

Table handover_table(const Session&, const doc::Handover& handover) {
  Table table({"STATE", "TYPE", "NAME", "DETAIL"});
  for (const doc::HandoverItem& item : handover.items) {
    std::string detail = item.detail;
    if (item.link && item.state == doc::HandoverState::blocked) detail += fmt::format(" (link {})", *item.link);
    table.add({doc::word_of(item.state), doc::word_of(item.type), item.path ? item.name + "/" + *item.path : item.name, detail});
  }
  return table;
}

std::string describe_parties(const doc::Handover& handover) {
  const auto person = [](const std::string& name, const std::optional<std::string>& shown) {
    return shown ? fmt::format("{} ({})", *shown, name) : name;
  };
  return fmt::format("from {} to {}", person(handover.leaver, handover.leaver_display_name),
                     person(handover.successor, handover.successor_display_name));
}

}  // namespace

int user_handover(Session& session, const std::string& tenant, const std::string& leaver, const std::string& successor) {
  std::string plan_id = session.options.plan_id;
  if (plan_id.empty() && !session.options.yes) {
    auto planned = call(session, doc::kHandOver, {tenant, leaver}, {successor, /*dry_run=*/true, std::nullopt});
    const auto plan = read_answer<doc::Handover>(planned);
    if (!plan) return session.fail(planned);
    plan_id = plan->plan_id;
    session.note(fmt::format("plan {}: handover {}\n", plan_id, describe_parties(*plan)));
    if (session.options.dry_run) return show(session, planned, handover_table);
    if (count_in_state(*plan, doc::HandoverState::planned) != 0) {
      session.terminal.err(handover_table(session, *plan).aligned(session.options.wide || !session.terminal.err_is_terminal));
      if (!session.terminal.confirm("Hand over?")) {
        return session.fail(Exit::no_change, fmt::format("nothing was changed; to confirm, pass --yes or --plan-id {}", plan_id));
      }
    }
  }
  auto answer = call(session, doc::kHandOver, {tenant, leaver}, {successor, std::nullopt, plan_id});
  const auto result = read_answer<doc::Handover>(answer);
  if (answer.exit == Exit::timeout || answer.exit == Exit::unavailable)
    session.note("the handover may be incomplete: repeat it\n");
  if (!result) return session.fail(answer);
  const int shown = show(session, answer, handover_table);
  const std::ptrdiff_t blocked = count_in_state(*result, doc::HandoverState::blocked);
  session.note(fmt::format("the handover {} is {}\n", describe_parties(*result),
                           blocked == 0 ? "complete" : fmt::format("incomplete: {} blocked", blocked)));
  return blocked == 0 ? shown : static_cast<int>(Exit::partial);
}

}  // namespace gabion::admin
