#include "server/admin/backup/restore_api.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "common/exact_date.h"
#include "common/text.h"
#include "maintenance/backup/backups.h"
#include "maintenance/backup/restore/closed_disks.h"
#include "maintenance/backup/restore/restores.h"
#include "maintenance/backup/restore/source.h"
#include "server/admin/backup/restore_documents.h"
#include "server/admin/json_texts.h"

namespace gabion::serve {
namespace {

namespace restoring = backup::restore;
using boost::json::object;

constexpr std::string_view kRestoresPath = "/admin/v1/restores";

struct RestoreCall : AdminCall {
  restoring::Restores& restores;
  const AskNode& ask;
  const OpaqueIds& version_ids;
};

// A version costs about as much time as this many bytes.
double restore_fraction(const restoring::Job& job) {
  constexpr double kVersionWeight = 64 * 1024;
  const restoring::Progress& progress = job.progress();
  if (progress.phase() == restoring::PHASE_END) return 1;
  const auto work = [](std::uint64_t versions, std::uint64_t bytes) {
    return static_cast<double>(versions) * kVersionWeight + static_cast<double>(bytes);
  };
  const double all = work(progress.total_versions(), progress.total_bytes());
  const double done = work(progress.tally().passed_versions(), progress.tally().passed_bytes() + job.bytes_ahead());
  return all == 0 ? 0 : std::min(done / all, 0.999);
}

// "KIND_IN_PLACE" becomes "in-place".
std::string restore_word(const std::string& enumerator) {
  std::string word = to_lower(enumerator.substr(enumerator.find('_') + 1));
  std::ranges::replace(word, '_', '-');
  return word;
}

doc::Restore restore_document(const restoring::Job& job) {
  const restoring::Progress& progress = job.progress();
  const bool runs = job.state() == restoring::STATE_RUNNING;
  doc::Restore out;
  out.name = restoring::job_name(job.id());
  out.type = restore_word(restoring::Kind_Name(job.kind()));
  out.tenant = doc::text_if_set(job.tenant());
  if (out.tenant) out.type = "tenant";
  out.state = restore_word(restoring::State_Name(job.state()));
  out.phase = restore_word(restoring::Phase_Name(progress.phase()));
  out.dry_run = job.dry_run();
  out.backup = doc::text_if_set(job.backup());
  if (job.has_location()) out.from = restoring::location_text(job.location());
  out.bucket = doc::text_if_set(job.bucket());
  out.prefix = doc::text_if_set(job.prefix());
  out.to = doc::text_if_set(job.target());
  if (runs) out.current_bucket = doc::text_if_set(job.current());
  if (runs) out.node = gabion::to_string(NodeId{job.worker()});
  out.problem = doc::text_if_set(job.problem());
  out.at = exact_date(job.at_us());
  out.started.micros = job.started_us();
  if (!runs) out.finished = doc::Time{job.finished_us()};
  out.fraction = restore_fraction(job);
  out.total_versions = progress.total_versions();
  out.total_bytes = progress.total_bytes();
  out.versions = progress.tally().versions();
  out.bytes = progress.tally().bytes();
  out.unchanged = progress.tally().unchanged();
  out.deleted = progress.tally().deleted();
  out.destroyed = progress.tally().destroyed();
  out.failed = progress.tally().failed();
  out.held_buckets = progress.held();
  out.finding_pages = progress.pages();
  const restoring::Space& space = progress.space();
  if (const auto fits = doc::enumerator_named<doc::RestoreFit>(restore_word(restoring::Fit_Name(space.fit())))) {
    out.space = doc::RestoreSpace{*fits, space.needed(), space.available()};
  }
  out.notes.assign(progress.notes().begin(), progress.notes().end());
  return out;
}

ServiceJobView restore_job_view(const restoring::Job& job) {
  const doc::Restore shown = restore_document(job);
  const bool waits = job.state() == restoring::STATE_RUNNING && shown.problem;
  const std::string subject =
      fmt::format("{}{} from {}", shown.dry_run ? "dry run: " : "", shown.bucket.value_or(shown.tenant.value_or("all buckets")),
                  shown.backup.value_or(shown.from.value_or("")));
  return {job.kind() == restoring::KIND_DRILL ? "drill" : "restore",
          shown.name,
          waits ? "waiting" : shown.state,
          shown.problem.value_or(subject),
          "gabion admin backup restore status " + shown.name,
          job.started_us(),
          shown.fraction,
          shown.failed};
}

Result<object> restore_json(const Result<restoring::Job>& job) {
  if (!job) return job.error();
  return doc::write(restore_document(*job));
}

Result<void> read_restore_location(const object& body, restoring::Wish& wish) {
  repository::Location& location = wish.location;
  const std::pair<std::string_view, std::string*> texts[] = {
      {"directory", &location.directory},     {"endpoint", &location.endpoint},
      {"repositoryBucket", &location.bucket}, {"repositoryPrefix", &location.prefix},
      {"region", &location.region},           {"accessKey", &location.access_key},
      {"secretKey", &location.secret_key},    {"sessionToken", &location.session_token},
      {"caCertificates", &location.ca_text},  {"passphrase", &wish.passphrase}};
  for (const auto& [name, text] : texts) {
    TRY(*text, text_in(body, name));
  }
  const bool is_directory = location.directory.starts_with('/') && location.endpoint.empty();
  const bool is_bucket = location.directory.empty() && !location.endpoint.empty() && !location.bucket.empty();
  if (!is_directory && !is_bucket) {
    return Error(Errc::invalid, "give backup, or an absolute directory, or endpoint and repositoryBucket");
  }
  TRY(const std::string as_of, text_in(body, "asOf"));
  location.as_of = parse_exact_date(as_of).value_or(0);
  if (!as_of.empty() && location.as_of == 0) return Error(Errc::invalid, fmt::format("'{}' is not a time of RFC 3339", as_of));
  if (!wish.bucket.empty() || !wish.tenant.empty() || !wish.prefix.empty() || !wish.to.empty()) {
    return Error(Errc::invalid, "a repository that no backup names is restored as a whole; attach it to restore a part");
  }
  return {};
}

Result<restoring::Wish> restore_wish(const object& body) {
  restoring::Wish wish;
  std::string at;
  const std::pair<std::string_view, std::string*> texts[] = {
      {"backup", &wish.backup},    {"tenant", &wish.tenant}, {"bucket", &wish.bucket},
      {"prefix", &wish.prefix},    {"to", &wish.to},         {"at", &at},
      {"atAsGiven", &wish.at_text}};
  for (const auto& [name, text] : texts) {
    TRY(*text, text_in(body, name));
  }
  // A mistyped dryRun or prefix must not be ignored.
  const std::vector<std::string> known = doc::member_names<doc::BackupRestoreRequest>();
  for (const auto& member : body) {
    if (std::ranges::find(known, member.key()) == known.end()) {
      return Error(Errc::invalid, fmt::format("unknown member '{}'", std::string_view(member.key())));
    }
  }
  TRY(std::string key, text_in(body, "key"));
  if (key.empty() && body.contains("key")) return Error(Errc::invalid, "the key is empty");
  if (!key.empty() && !wish.prefix.empty()) return Error(Errc::invalid, "give either key or prefix");
  wish.exact = !key.empty();
  if (wish.exact) wish.prefix = std::move(key);
  TRY(wish.dry_run, flag_in(body, "dryRun"));
  TRY(wish.rehearsal, flag_in(body, "rehearsal"));
  if (wish.rehearsal && !wish.backup.empty()) return Error(Errc::invalid, "a rehearsal restores a whole repository");
  TRY(const bool in_place, flag_in(body, "inPlace"));
  wish.at = parse_exact_date(at);
  if (!at.empty() && !wish.at) return Error(Errc::invalid, fmt::format("'{}' is not a time of RFC 3339", at));
  if (wish.backup.empty()) {
    TRY_OK(read_restore_location(body, wish));
    return wish;
  }
  if (body.contains("asOf")) return Error(Errc::invalid, "asOf needs an S3 location; or attach the repository with it");
  const bool is_tenant = wish.bucket.empty() && !wish.tenant.empty() && wish.prefix.empty() && wish.to.empty() && !in_place;
  if (!is_tenant && (wish.bucket.empty() || in_place != wish.to.empty())) {
    return Error(Errc::invalid, "give tenant alone, or bucket and either to or inPlace");
  }
  return wish;
}

task<Result<object>> start_job(RestoreCall& call, bool undeletes) {
  CO_TRY(restoring::Wish wish, restore_wish(call.body));
  wish.undeletes = undeletes;
  CO_TRY(const bool confirmed, flag_in(call.body, "confirmed"));
  const restoring::Services& services = call.restores.services();
  if (!wish.backup.empty()) {
    CO_TRY(const backup::Backup found, co_await services.backups.find(call.ctx, wish.backup));
    if (const std::uint32_t node = found.definition.node(); node != 0 && node != services.self) {
      AdminRequest request;
      request.method = "POST";
      request.path = std::string(kRestoresPath) + (undeletes ? "/undeletions" : "");
      request.body = boost::json::serialize(call.body);
      CO_TRY(const AdminAnswer answer, co_await call.ask(call.ctx, NodeId{node}, std::move(request)));
      co_return answered_body(answer);
    }
  }
  CO_TRY(restoring::Plan plan, co_await call.restores.restore(std::move(wish), confirmed));
  if (plan.question.empty()) co_return doc::write(restore_document(plan.job));
  co_return doc::write(doc::RestoreQuestion{std::move(plan.question)});
}

task<Result<object>> start_restore(RestoreCall& call) { return start_job(call, false); }

// It has a path of its own, so that the audit log shows it.
task<Result<object>> start_undeletion(RestoreCall& call) { return start_job(call, true); }

task<Result<object>> start_drill(RestoreCall& call) {
  CO_TRY(std::string name, text_in(call.body, "backup"));
  co_return restore_json(co_await call.restores.drill(std::move(name)));
}

task<Result<object>> list_restores(RestoreCall& call) {
  CO_TRY(const auto jobs, co_await call.restores.jobs().list(call.ctx));
  doc::RestoreList out;
  out.items.reserve(jobs.size());
  for (const restoring::Job& job : jobs) out.items.push_back(restore_document(job));
  co_return doc::write(out);
}

task<Result<object>> show_restore(RestoreCall& call) {
  CO_TRY(const std::uint64_t id, restoring::parse_job_name(call.names[0]));
  co_return restore_json(co_await call.restores.jobs().find(call.ctx, id));
}

task<Result<object>> cancel_restore(RestoreCall& call) {
  CO_TRY(const std::uint64_t id, restoring::parse_job_name(call.names[0]));
  co_return restore_json(co_await call.restores.cancel(id));
}

task<Result<object>> resume_rules(RestoreCall& call) {
  CO_TRY(const std::uint64_t id, restoring::parse_job_name(call.names[0]));
  co_return restore_json(co_await call.restores.turn_rules_on(id));
}

task<Result<object>> list_restore_findings(RestoreCall& call) {
  CO_TRY(const std::uint64_t id, restoring::parse_job_name(call.names[0]));
  CO_TRY(const restoring::Job job, co_await call.restores.jobs().find(call.ctx, id));
  const auto page = parse_u64(call.names[1]);
  if (!page || *page >= job.progress().pages()) co_return Error(Errc::not_found, "the restore has no such page of findings");
  CO_TRY(const auto findings, co_await call.restores.jobs().read_findings(call.ctx, id, static_cast<std::uint32_t>(*page)));
  doc::RestoreFindingList out;
  for (const restoring::Finding& finding : findings.findings()) {
    doc::RestoreFinding& item = out.items.emplace_back();
    item.what = restore_word(restoring::Finding::Kind_Name(finding.kind()));
    item.bucket = doc::text_if_set(finding.bucket());
    item.key = doc::text_if_set(finding.key());
    if (finding.has_version_id()) item.version_id = call.version_ids.text(finding.version_id());
    item.reason = doc::text_if_set(finding.reason());
  }
  co_return doc::write(out);
}

using RestoreRoute = RouteTo<RestoreCall>;

constexpr std::array kRestoreRoutes = {
    RestoreRoute{http_get<doc::RestoreList>("restores", "ListRestores", "Running and recent restores and drills."),
                 list_restores},
    RestoreRoute{
        http_post<doc::Either<doc::Restore, doc::RestoreQuestion>, doc::BackupRestoreRequest>(
            "restores", "StartRestore", "Restore a bucket, a tenant or the cluster, or continue an interrupted restore."),
        start_restore},
    RestoreRoute{http_post<doc::Either<doc::Restore, doc::RestoreQuestion>, doc::BackupRestoreRequest>(
                     "restores/undeletions", "StartUndeletion", "The same, against a deletion or an order to destroy."),
                 start_undeletion},
    RestoreRoute{
        http_post<doc::Restore, doc::DrillRequest>("restores/drills", "StartDrill", "Restore a sample of a backup as a test."),
        start_drill},
    RestoreRoute{http_get<doc::Restore>("restores/{name}", "GetRestore", "The progress of a restore."), show_restore},
    RestoreRoute{http_get<doc::RestoreFindingList>("restores/{name}/findings/{page}", "ListRestoreFindings",
                                                   "What a restore could not restore, or would change. Pages count from 0."),
                 list_restore_findings},
    RestoreRoute{http_post<doc::Restore>("restores/{name}/cancel", "CancelRestore", "Stop a restore."), cancel_restore},
    RestoreRoute{http_post<doc::Restore>("restores/{name}/resume", "ResumeRules", "Turn on the rules of the restored buckets."),
                 resume_rules},
};

AdminResult run_restore_route(const RestoreRoute& route, RestoreCall call) {
  auto answered = co_await route.run(call);
  // A damaged repository is no failure of the server.
  if (!answered && answered.error().code == Errc::corrupt) co_return answered.error().as(Errc::denied);
  co_return answered;
}

}  // namespace

AdminRoutes RestoreApi::routes() {
  return bind_routes(kRestoreRoutes, {}, [this](const RestoreRoute& route, AdminCall call) {
    return run_restore_route(route, {std::move(call), restores_, ask_, version_ids_});
  });
}

task<Result<void>> RestoreApi::report(Context ctx, ClusterView& view) {
  CO_TRY(const auto jobs, co_await restores_.jobs().list(ctx));
  for (const restoring::Job& job : jobs) {
    const std::string name = restoring::job_name(job.id());
    view.service_jobs.push_back(restore_job_view(job));
    if (restoring::leaves_data_missing(job)) {
      view.reported.push_back(
          {Health::warn, "RESTORE_INCOMPLETE", fmt::format("the restore {} has not brought everything back", name),
           fmt::format("see: gabion admin backup restore status {}; fix the cause and repeat the restore, or accept the loss: "
                       "gabion admin health acknowledge RESTORE_INCOMPLETE",
                       name)});
    }
    if (job.state() == restoring::STATE_RUNNING && !job.problem().empty() && job.kind() != restoring::KIND_DRILL) {
      view.reported.push_back({Health::warn, "RESTORE_WAITING", fmt::format("the restore {} waits: {}", name, job.problem()),
                               "gabion admin backup restore status " + name});
    } else if (job.state() != restoring::STATE_RUNNING && restoring::leaves_rules_off(job)) {
      view.reported.push_back({Health::warn, "RESTORE_RULES_OFF",
                               fmt::format("the restore {} has left the rules of {} buckets off", name, job.progress().held()),
                               "gabion admin backup restore enable-rules " + name});
    }
  }
  co_return Result<void>();
}

task<Result<bool>> RestoreApi::acknowledge(Context ctx, std::string code) {
  if (code != "RESTORE_INCOMPLETE") co_return false;
  CO_TRY(auto jobs, co_await restores_.jobs().list(ctx));
  std::erase_if(jobs, [](const restoring::Job& job) { return !restoring::leaves_data_missing(job); });
  const restoring::Jobs::Edit edit = [](restoring::Job& job) -> Result<void> {
    if (restoring::leaves_data_missing(job)) job.set_acknowledged(true);
    return {};
  };
  for (const restoring::Job& job : jobs) CO_CHECK(co_await restores_.jobs().change(ctx, job.id(), edit));
  CO_CHECK(co_await restoring::open_remaining_disks(restores_.services(), restores_.jobs()));
  co_return !jobs.empty();
}

task<Result<void>> RestoreApi::reseal(Context ctx) { return restores_.reseal(ctx); }

}  // namespace gabion::serve
