#include "tools/admin/restore.h"

#include <fmt/format.h>

#include <filesystem>
#include <functional>
#include <optional>
#include <utility>

#include "common/system_cas.h"
#include "common/text.h"
#include "common/text_file.h"
#include "common/typed.h"
#include "maintenance/backup/repository/target.h"
#include "server/admin/backup/restore_documents.h"
#include "tools/admin/change.h"
#include "tools/admin/typed_answer.h"
#include "tools/admin/when.h"

namespace gabion::admin {
namespace {

using boost::json::object;

constexpr int kRestoreOk = static_cast<int>(Exit::ok);
constexpr std::size_t kRestoreBarCells = 20;

bool is_running(const doc::Restore& job) { return job.state == "running"; }
bool holds_rules(const doc::Restore& job) { return job.held_buckets != 0; }

std::string restore_subject(const doc::Restore& job) {
  if (job.type == "cluster") return "cluster";
  if (job.type == "tenant") return "tenant " + job.tenant.value_or("");
  if (job.type == "drill") return "drill of " + job.backup.value_or("");
  const std::string what = job.bucket.value_or("") + (job.prefix ? "/" + *job.prefix : "");
  return job.type == "in-place" ? what + " in place" : what + " to " + job.to.value_or("");
}

std::string restore_line(const Session& session, const doc::Restore& job) {
  std::string out =
      fmt::format("{} {}  {} {}  {} versions, {}", job.name, job.phase, progress_bar(job.fraction, kRestoreBarCells),
                  percent(job.fraction), job.versions, session.size(job.bytes));
  if (job.failed != 0) out += fmt::format("  {} failed", job.failed);
  return job.problem ? out + "  waits: " + printable(*job.problem) : out;
}

std::string_view fit_text(doc::RestoreFit fits) {
  switch (fits) {
    case doc::RestoreFit::yes: return "fits";
    case doc::RestoreFit::if_reduced: return "fits only if compression and deduplication save enough";
    case doc::RestoreFit::with_remote_class: return "fits only once the remote classes are defined";
    case doc::RestoreFit::no: break;
  }
  return "does not fit";
}

std::string restore_facts(const Session& session, const doc::Restore& job) {
  std::string out;
  const auto add = [&](std::string_view name, const std::string& value) {
    if (value.empty()) return;
    out += session.terminal.out_is_terminal ? fmt::format("{:<12}", name) : fmt::format("{}\t", name);
    out += printable(value) + "\n";
  };
  add("name", job.name);
  add(job.dry_run ? "dry run" : "restores", restore_subject(job));
  add("at", job.at);
  add("state", job.state);
  if (is_running(job)) {
    add("progress", fmt::format("{} ({})", percent(job.fraction), job.phase));
    add("bucket", job.current_bucket.value_or(""));
  }
  add("problem", job.problem.value_or(""));
  add("versions", std::to_string(job.versions));
  add("size", session.size(job.bytes));
  if (job.space && job.dry_run) {
    add("space", fmt::format("{}: about {} needed, {} free", fit_text(job.space->fits), session.size(job.space->needed_bytes),
                             session.size(job.space->available_bytes)));
  }
  const std::pair<const char*, std::uint64_t> counts[] = {
      {"unchanged", job.unchanged}, {"deleted", job.deleted}, {"destroyed", job.destroyed}, {"failed", job.failed}};
  for (const auto& [name, count] : counts) {
    if (count != 0) add(name, std::to_string(count));
  }
  for (const std::string& note : job.notes) add("note", note);
  return out;
}

std::string finding_line(const doc::RestoreFinding& finding) {
  std::string out = finding.what;
  for (const auto* text : {&finding.bucket, &finding.key, &finding.version_id, &finding.reason}) {
    out += "\t" + escaped_text(text->value_or("-"));
  }
  return out + "\n";
}

// Prints the job and everything that it reports by name. `body` is its JSON, in which a later release may have more.
int print_restore(Session& session, const doc::Restore& job, object body) {
  if (!session.options.json) session.terminal.out(restore_facts(session, job));
  boost::json::array all;
  for (std::uint64_t page = 0; page < job.finding_pages; ++page) {
    Answer answer = answer_to(session, doc::kListRestoreFindings, {job.name, std::to_string(page)});
    const auto findings = read_answer<doc::RestoreFindingList>(answer);
    if (!findings) return session.fail(answer);
    if (session.options.json) {
      for (const auto& finding : list_of(answer.body, "items")) all.push_back(finding);
    } else {
      for (const doc::RestoreFinding& finding : findings->items) session.terminal.out(finding_line(finding));
    }
  }
  body["findings"] = std::move(all);
  if (session.options.json) session.terminal.out(boost::json::serialize(body) + "\n");
  return kRestoreOk;
}

int end_of_restore(Session& session, const doc::Restore& job, const object& body) {
  if (const int printed = print_restore(session, job, body); printed != kRestoreOk) return printed;
  if (holds_rules(job)) {
    session.note(
        fmt::format("Lifecycle, notification, replication and inventory rules of {} are off. Check the data, then "
                    "run: gabion admin backup restore enable-rules {}\n",
                    number_and_noun(job.held_buckets, "bucket"), job.name));
  }
  if (job.state == "done" && job.dry_run && job.space && job.space->fits != doc::RestoreFit::yes) {
    return session.fail(Exit::job_failed, fmt::format("the data {}; see the notes above", fit_text(job.space->fits)));
  }
  if (job.state == "done" || is_running(job)) return kRestoreOk;
  if (job.state == "cancelled") return session.fail(Exit::job_failed, job.name + " was cancelled");
  if (job.state == "failed")
    return session.fail(Exit::job_failed, fmt::format("{} failed: {}", job.name, job.problem.value_or("")));
  return session.fail(Exit::job_failed, fmt::format("{} is incomplete: {} items could not be restored, and are listed above",
                                                    job.name, job.failed));
}

int end_of_enabling(Session& session, const doc::Restore& job, const object& body) {
  if (holds_rules(job)) {
    return session.fail(Exit::job_failed,
                        fmt::format("some rules of {} are still off: {}", job.name, job.problem.value_or("cancelled")));
  }
  if (session.options.json) session.terminal.out(boost::json::serialize(body) + "\n");
  session.note(fmt::format("The rules of the buckets of {} are on.\n", job.name));
  return kRestoreOk;
}

int follow_restore(Session& session, const std::string& name, decltype(&end_of_restore) end = end_of_restore) {
  Followed followed;
  followed.path = filled_path(doc::kGetRestore.path, {name});
  followed.what = name;
  followed.command = fmt::format("gabion admin backup restore status {} --wait", name);
  followed.line = [&session](const object& body) {
    Answer answer{Exit::ok, {}, body};
    const auto job = read_answer<doc::Restore>(answer);
    return job ? restore_line(session, *job) : answer.message;
  };
  followed.end = [&session, end](const object& body) -> std::optional<int> {
    Answer answer{Exit::ok, {}, body};
    const auto job = read_answer<doc::Restore>(answer);
    if (!job) return session.fail(answer);
    if (is_running(*job)) return std::nullopt;
    return end(session, *job, body);
  };
  return follow(session, followed);
}

int report_start(Session& session, Answer answer, bool waits) {
  const auto job = read_answer<doc::Restore>(answer);
  if (!job) return session.fail(answer);
  if (waits) return follow_restore(session, job->name);
  if (is_running(*job)) session.note(fmt::format("Follow it with: gabion admin backup restore status {} --wait\n", job->name));
  return end_of_restore(session, *job, answer.body);
}

int show_restore(Session& session, const std::string& name) {
  if (session.options.wait) return follow_restore(session, name);
  Answer answer = answer_to(session, doc::kGetRestore, {name});
  const auto job = read_answer<doc::Restore>(answer);
  return job ? print_restore(session, *job, answer.body) : session.fail(answer);
}

// `follows`: it waits for the latest restore instead, or an earlier one that still runs.
int list_restores(Session& session, bool follows) {
  Answer answer = answer_to(session, doc::kListRestores);
  const auto list = read_answer<doc::RestoreList>(answer);
  if (!list) return session.fail(answer);
  const doc::Restore* latest = nullptr;
  Table table({"NAME", "RESTORES", "AT", "STATE", "DONE", "FAILED", "RULES OFF"});
  for (const doc::Restore& job : list->items) {
    if (job.type != "drill" && (latest == nullptr || is_running(job) || !is_running(*latest))) latest = &job;
    table.add({job.name, restore_subject(job) + (job.dry_run ? " (dry run)" : ""), job.at, job.state, percent(job.fraction),
               std::to_string(job.failed), std::to_string(job.held_buckets)});
  }
  if (follows && latest != nullptr) return follow_restore(session, latest->name);
  return session.show_table(answer, [&table](const object&) { return table; });
}

// Without a name, it acts on the only restore that it can apply to.
int act_on_restore(Session& session, std::string name, bool cancels) {
  if (name.empty()) {
    Answer all = answer_to(session, doc::kListRestores);
    auto list = read_answer<doc::RestoreList>(all);
    if (!list) return session.fail(all);
    const bool have_ended = !list->items.empty() && std::ranges::none_of(list->items, is_running);
    std::erase_if(list->items, std::not_fn(cancels ? is_running : holds_rules));
    if (!cancels && have_ended && list->items.empty()) {
      session.note("No restore keeps rules off.\n");
      return 0;
    }
    const std::string_view which = cancels ? "are running" : "keep rules off";
    if (list->items.empty()) return session.fail(Exit::not_found, fmt::format("there are no restores that {}", which));
    if (list->items.size() > 1) {
      return session.fail(Exit::usage,
                          fmt::format("several restores {}; name one (see: gabion admin backup restore status)", which));
    }
    name = list->items.front().name;
  }
  Answer answer = answer_to(session, cancels ? doc::kCancelRestore : doc::kResumeRules, {name});
  const auto job = read_answer<doc::Restore>(answer);
  if (!job) return session.fail(answer);
  if (cancels) return session.show(answer, [&](const object&) { return restore_facts(session, *job); });
  return follow_restore(session, name, end_of_enabling);
}

// A server trusts those anyway, and a bundle that has them is too large for a request.
std::string without_system_authorities(std::string_view bundle) {
  constexpr std::string_view kBegin = "-----BEGIN CERTIFICATE-----", kEnd = "-----END CERTIFICATE-----";
  if (bundle.size() < 32 * KiB) return std::string(bundle);
  const auto system = read_text_file(system_ca_file(), 4 * MiB);
  std::string rest;
  for (std::size_t at = bundle.find(kBegin); at != std::string_view::npos; at = bundle.find(kBegin, at + 1)) {
    const std::string_view certificate = bundle.substr(at, bundle.find(kEnd, at) - at);
    if (!system || system->find(certificate) == std::string::npos) rest.append(certificate).append(kEnd).append("\n");
  }
  return rest;
}

Result<void> add_repository(const RestoreWish& wish, doc::BackupRestoreRequest& request) {
  if (wish.from.empty() || wish.passphrase_file.empty())
    return Error(Errc::invalid, "--cluster needs --from and --passphrase-file");
  TRY(request.passphrase, read_secret_file(wish.passphrase_file));
  TRY(repository::Location location, repository::parse_location(wish.from));
  std::error_code code;
  if (!location.directory.empty()) location.directory = std::filesystem::absolute(location.directory, code).lexically_normal();
  if (code) return Error(Errc::invalid, fmt::format("{}: {}", wish.from, code.message()));
  request.directory = doc::text_if_set(location.directory);
  request.endpoint = doc::text_if_set(location.endpoint);
  request.repository_bucket = doc::text_if_set(location.bucket);
  request.repository_prefix = doc::text_if_set(location.prefix);
  request.region = doc::text_if_set(location.region);
  request.access_key = doc::text_if_set(location.access_key);
  request.secret_key = doc::text_if_set(location.secret_key);
  request.session_token = doc::text_if_set(location.session_token);
  request.ca_certificates = doc::text_if_set(without_system_authorities(location.ca_text));
  return {};
}

Result<doc::BackupRestoreRequest> restore_request(const Session& session, const RestoreWish& wish) {
  doc::BackupRestoreRequest request;
  request.dry_run = session.options.dry_run;
  request.confirmed = session.options.yes;
  if (!wish.at.empty() && to_lower(trim(wish.at)) != "latest") {
    TRY(request.at.emplace().text, time_of(wish.at, session.clock.wall()));
    request.at_as_given = wish.at;
  }
  if (wish.cluster) {
    if (!wish.name.empty()) return Error(Errc::invalid, "--cluster takes the repository from --from, not the name of a backup");
    TRY_OK(add_repository(wish, request));
    if (wish.rehearsal) request.rehearsal = true;
    TRY(const std::string as_of, time_of(wish.as_of, session.clock.wall()));
    if (!as_of.empty()) request.as_of = doc::TimeText{as_of};
    if (!as_of.empty() && !wish.at.empty() && !request.at) request.at_as_given = "latest";
    return request;
  }
  if (wish.name.empty() || (wish.bucket.empty() && wish.tenant.empty())) {
    return Error(Errc::invalid, "name a backup and --bucket or --tenant, or give --cluster, status, cancel or enable-rules");
  }
  request.backup = wish.name;
  request.tenant = doc::text_if_set(wish.tenant);
  if (wish.bucket.empty()) return request;
  if (wish.to.empty() && !wish.in_place) return Error(Errc::invalid, "give --to NEW for a new bucket, or --in-place");
  if (wish.in_place && wish.at.empty()) return Error(Errc::invalid, "--in-place needs --at: a time, or latest");
  request.bucket = wish.bucket;
  request.in_place = wish.in_place;
  request.key = wish.key;
  request.prefix = doc::text_if_set(wish.prefix);
  request.to = doc::text_if_set(wish.to);
  request.reader = doc::text_if_set(wish.reader);
  return request;
}

// Finds out by a dry run what a restore in place deletes, and asks if it does. Returns an exit code if it ends here.
std::optional<int> confirm_deletions(Session& session, decltype(doc::kStartRestore)& start, doc::BackupRestoreRequest request) {
  request.dry_run = true;
  Answer answer = answer_to(session, start, {}, request);
  auto job = read_answer<doc::Restore>(answer);
  if (job && is_running(*job)) session.note("Comparing the backup with what is there now.\n");
  while (job && is_running(*job)) {
    if (!session.client.pause(std::chrono::milliseconds(200))) return static_cast<int>(Exit::interrupted);
    answer = answer_to(session, doc::kGetRestore, {job->name});
    job = read_answer<doc::Restore>(answer);
  }
  if (!job) return session.fail(answer);
  if (job->state == "failed" || job->state == "cancelled") return end_of_restore(session, *job, answer.body);
  if (job->deleted == 0) return std::nullopt;
  for (const std::string& note : job->notes) session.note(printable(note) + "\n");
  const std::string question = fmt::format(
      "This writes {} objects, and deletes or moves {} that were not at their paths then (see: gabion admin backup restore "
      "status {}). Continue?",
      job->versions, job->deleted, job->name);
  if (session.terminal.confirm(question)) return std::nullopt;
  return session.fail(Exit::no_change, "nothing was restored");
}

}  // namespace

int backup_restore(Session& session, RestoreWish wish) {
  // A backup may have the name of a subcommand.
  if (wish.name.empty() && !(wish.bucket.empty() && wish.tenant.empty())) wish.name = std::exchange(wish.verb, {});
  const bool describes_restore =
      wish.cluster || !wish.bucket.empty() || !wish.tenant.empty() || !wish.at.empty() || session.options.dry_run;
  if (!wish.verb.empty() && (describes_restore || wish.status || wish.cancel || wish.resume)) {
    return session.fail(Exit::usage, wish.verb + " takes only the name of a restore, such as R-1");
  }
  if (wish.status || wish.verb == "status") {
    return wish.name.empty() ? list_restores(session, session.options.wait && !wish.status) : show_restore(session, wish.name);
  }
  if (wish.cancel || wish.resume || !wish.verb.empty())
    return act_on_restore(session, wish.name, wish.cancel || wish.verb == "cancel");
  auto request = restore_request(session, wish);
  if (!request) return session.fail(Exit::usage, request.error().message);
  if (wish.cluster && !session.client.is_private()) {
    return session.fail(Exit::refused,
                        "the passphrase would be sent unencrypted; use an https:// endpoint, or run this on a node");
  }
  const auto& start = wish.undelete ? doc::kStartUndeletion : doc::kStartRestore;
  if (wish.in_place && session.terminal.can_ask && !session.options.yes && !session.options.dry_run) {
    if (const auto ended = confirm_deletions(session, start, *request)) return *ended;
  }
  Answer answer = answer_to(session, start, {}, *request);
  const std::string question = printable(read_leniently<doc::RestoreQuestion>(answer.body).question);
  if (answer.exit == Exit::ok && !question.empty()) {
    if (!session.terminal.confirm(question + " Continue?")) {
      return session.not_confirmed(question + " Nothing was restored");
    }
    request->confirmed = true;
    answer = answer_to(session, start, {}, *request);
  }
  return report_start(session, answer, session.options.wait || session.options.dry_run);
}

int backup_drill(Session& session, const RestoreWish& wish) {
  return report_start(session, answer_to(session, doc::kStartDrill, {}, {wish.name}), session.options.wait);
}

}  // namespace gabion::admin
