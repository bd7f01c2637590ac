#include "common/reasons.h"
#include "common/span_text.h"
#include "tools/admin/change.h"

#include <fmt/format.h>

namespace gabion::admin {
namespace {

// What a plan would do, in columns: now and after.
std::string plan_text(const Session& session, const doc::Plan& plan) {
  Table table({"PLAN " + plan.id, "now", "after"});
  const auto row = [&](const char* name, const auto& value) { table.add({name, value(plan.before), value(plan.after)}); };
  row("drives", [](const auto& layout) { return std::to_string(layout.drives); });
  row("capacity", [&](const auto& layout) { return session.size(layout.capacity_bytes); });
  if (!plan.after.survives.empty()) {
    row("usable", [&](const auto& layout) { return session.size(layout.usable_bytes); });
    row("code", [](const auto& layout) { return layout.code; });
    row("survives", [](const auto& layout) { return layout.survives; });
  }
  row("imbalance", [](const auto& layout) { return percent(layout.imbalance); });
  row("crowded rows", [](const auto& layout) { return std::to_string(layout.crowded_rows); });
  const double total = static_cast<double>(std::max<std::uint64_t>(1, plan.places_total));
  std::string out = plan.summary + "\n" + session.aligned(table);
  const auto share = [&](std::uint64_t places) { return percent(static_cast<double>(places) / total); };
  out += fmt::format("to move       {} ({} of all places; at least {})   about {}\n", session.size(plan.bytes_to_move),
                     share(plan.places_moved), share(plan.places_minimum), span_text(plan.seconds));
  if (plan.lowers_protection) out += "warning       this change lowers protection\n";
  for (const std::string& warning : plan.warnings) out += fmt::format("warning       {}\n", warning);
  return out;
}

int applied(Session& session, const Reply<doc::Applied>& answer) {
  const std::string job = answer.value.job.value_or("");
  if (session.options.json && !session.options.wait) session.terminal.out(boost::json::serialize(answer.body) + "\n");
  if (job.empty()) {
    session.note("done\n");
    return static_cast<int>(Exit::ok);
  }
  if (session.options.wait) return follow_job(session, job);
  session.note(fmt::format("started {}; watch it with: gabion admin job watch {}\n", job, job));
  if (!session.options.json) session.terminal.out(job + "\n");
  return static_cast<int>(Exit::ok);
}

// Gives nullopt instead of failing when the plan is stale and `may_replan`.
std::optional<int> apply(Session& session, const Planned& planned, const std::string& plan_id, bool may_replan) {
  boost::json::object body = planned.request;
  body["planId"] = plan_id;
  const Answer answer = session.client.post(planned.changes, body);
  if (may_replan && answer.reason == kStalePlan) return std::nullopt;
  return answer.exit == Exit::ok ? planned.done(answer) : session.fail(answer);
}

std::optional<int> plan_once(Session& session, const Planned& planned, bool may_replan) {
  const Options& options = session.options;
  if (!options.plan_id.empty() && !options.dry_run) return apply(session, planned, options.plan_id, false);
  const Answer answer = session.client.post(planned.plans, planned.request);
  if (answer.exit != Exit::ok) return session.fail(answer);
  const boost::json::object& plan = answer.body;
  if (flag_of(plan, "changesNothing")) {
    if (options.json) session.terminal.out(boost::json::serialize(plan) + "\n");
    session.note(fmt::format("nothing to do: {}\n", text_of(plan, "summary")));
    return static_cast<int>(Exit::no_change);
  }
  const std::string id = text_of(plan, "id");
  const bool decided = options.yes && !options.dry_run;
  if (options.json) {
    if (!decided) session.terminal.out(boost::json::serialize(plan) + "\n");
  } else if (decided) {
    session.note(planned.text(plan));
  } else {
    session.terminal.out(planned.text(plan));
  }
  if (options.dry_run) return static_cast<int>(Exit::ok);
  if (decided || session.terminal.confirm("Apply?")) return apply(session, planned, id, decided && may_replan);
  session.note(fmt::format("Apply:  {} --plan-id {}\n", planned.command, id));
  return static_cast<int>(Exit::no_change);
}

}  // namespace

// The cluster changes its own state when it starts or ends a job. --yes accepts any plan, so that is no reason to fail.
int plan_and_apply(Session& session, const Planned& planned) {
  constexpr int kPlansMax = 5;
  for (int plans = 1;; ++plans) {
    if (const auto exit = plan_once(session, planned, plans < kPlansMax)) return *exit;
  }
}

int make_change(Session& session, doc::Change change, const std::string& command, const std::function<int()>& wait_also) {
  Planned planned;
  planned.plans = doc::kPlanChange.path;
  planned.changes = doc::kApplyChange.path;
  planned.command = command;
  if (session.options.accept_data_loss) {
    change.accept_data_loss = true;
    planned.command += " --accept-data-loss";
  }
  if (session.options.allow_no_redundancy) {
    change.allow_no_redundancy = true;
    planned.command += " --allow-no-redundancy";
  }
  planned.request = doc::to_json(doc::PlanRequest{std::move(change)}).get_object();
  planned.text = [&session](const boost::json::object& plan) { return plan_text(session, read_leniently<doc::Plan>(plan)); };
  planned.done = [&](const Reply<doc::Applied>& answer) {
    if (!wait_also || !session.options.wait) return applied(session, answer);
    // The job comes first: a drain that narrows the class marks its drive as draining only after the data is re-encoded.
    const std::string job = answer.value.job.value_or("");
    int ended = job.empty() ? static_cast<int>(Exit::ok) : follow_job(session, job);
    if (ended == static_cast<int>(Exit::ok)) ended = wait_also();
    return ended == static_cast<int>(Exit::ok) && job.empty() ? applied(session, answer) : ended;
  };
  return plan_and_apply(session, planned);
}

}  // namespace gabion::admin
