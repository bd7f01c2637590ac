// `gabion admin doctor`: shows the production checklist as the cluster evaluates it, and compares the cluster's time with ours.
#include <fmt/format.h>

#include <algorithm>
#include <memory>

#include "common/span_text.h"
#include "common/typed.h"
#include "server/admin/health/health_documents.h"
#include "tools/admin/command_line.h"
#include "tools/admin/typed_answer.h"

namespace gabion::admin {
namespace {

constexpr WallMicros kLocalClockTolerance = 5'000'000;

// The only reference that a single node has, and the only one for nodes whose clocks are all wrong alike.
bool add_local_clock_finding(doc::Check& check, WallMicros cluster, WallMicros sent, WallMicros received) {
  const WallMicros nearest = std::clamp(cluster, sent, std::max(sent, received));
  const WallMicros difference = std::max(cluster, nearest) - std::min(cluster, nearest);
  if (difference <= kLocalClockTolerance) return false;
  doc::CheckFinding& finding = check.findings.emplace_back();
  finding.code = "CLOCKS_DIFFER";
  finding.message = fmt::format("the cluster's time is {} {} that of this machine", span_text(difference / 1'000'000),
                                cluster > nearest ? "ahead of" : "behind");
  finding.action = "enable time synchronization on both: systemctl enable --now systemd-timesyncd";
  check.summary.reset();
  if (check.state == doc::CheckState::ok) check.state = doc::CheckState::warn;
  return true;
}

// A check that has passed is shown as a finding without a code.
std::string check_line(const Session& session, const std::string& name, const doc::CheckFinding& finding, bool is_ignored) {
  // Scripts know only the states of the API.
  const bool shows_error = session.terminal.out_is_terminal && finding.is_error.value_or(false);
  const std::string state = is_ignored ? "ignored" : shows_error ? "error" : doc::word_of(finding.state);
  const std::string code = printable(finding.code), message = printable(finding.message), action = printable(finding.action);
  if (!session.terminal.out_is_terminal) {
    return fmt::format("{}\t{}\t{}\t{}\t{}\n", state, name, or_dash(code), message, or_dash(action));
  }
  if (code.empty()) return fmt::format("{:<9} {:<11} {}\n", state, name, message);
  return fmt::format("{:<9} {:<11} {}  {}\n{:<21} → {}\n", state, name, code, message, "", action);
}

int run_doctor(Session& session, const std::vector<std::string>& ignored) {
  const WallMicros sent = session.clock.wall();
  auto answer = call(session, doc::kCheckCluster);
  const WallMicros received = session.clock.wall();
  if (answer.exit == Exit::ok && answer.value.items.empty()) return session.fail(invalid_answer("items"));
  if (answer.exit != Exit::ok) {
    if (answer.exit == Exit::not_found) answer.exit = Exit::unavailable;  // another program has the port
    answer.message = "nothing was checked: " + answer.message;
    return session.fail(answer);
  }
  std::size_t warned = 0, unchecked = 0;
  std::string text;
  for (boost::json::value& item : answer.body["items"].get_array()) {
    if (!item.is_object()) continue;
    auto check = read_leniently<doc::Check>(item.get_object());
    if (check.name == "clocks" && add_local_clock_finding(check, answer.value.time_micros, sent, received)) {
      item = doc::to_json(check);
    }
    const bool is_ignored = check.state != doc::CheckState::ok && std::ranges::count(ignored, check.name) != 0;
    if (is_ignored) item.get_object()["ignored"] = true;
    if (!is_ignored && check.state != doc::CheckState::ok) ++(check.state == doc::CheckState::warn ? warned : unchecked);
    if (check.findings.empty()) check.findings.push_back({check.state, "", check.summary.value_or(""), ""});
    for (const auto& finding : check.findings) text += check_line(session, printable(check.name), finding, is_ignored);
  }
  session.show(answer, [&text](const auto&) { return text; });
  if (warned + unchecked == 0) return static_cast<int>(Exit::ok);
  session.note(fmt::format("checks with warnings: {}; not fully checked: {}\n", warned, unchecked));
  return static_cast<int>(unchecked != 0 ? Exit::partial : Exit::health_warn);
}

}  // namespace

void add_doctor_command(CLI::App& app, std::vector<std::string> checks, const AddVerb& verb) {
  const auto ignored = std::make_shared<std::vector<std::string>>();
  verb(&app, "doctor", "Check the setup for production; exits with 11 for warnings and 8 if something could not be checked",
       [ignored](Session& session) { return run_doctor(session, *ignored); })
      ->add_option("--ignore", *ignored, "checks that do not count for the exit code, e.g. tls,devices")
      ->delimiter(',')
      ->transform(typed_word(std::move(checks)));
}

}  // namespace gabion::admin
