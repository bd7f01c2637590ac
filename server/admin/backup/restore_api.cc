#include "server/admin/backup/restore_api.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "common/exact_date.h"
#include "common/text.h"
#include "maintenance/backup/backups.h"
#include "maintenance/backup/restore/browsing.h"
#include "maintenance/backup/restore/closed_disks.h"
#include "maintenance/backup/restore/restores.h"
#include "maintenance/backup/restore/source.h"
#include "server/admin/backup/restore_documents.h"

namespace gabion::serve {
namespace {

namespace restoring = backup::restore;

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

Result<void> read_restore_location(const doc::BackupRestoreRequest& given, restoring::Wish& wish) {
  repository::Location& location = wish.location;
  location.directory = given.directory.value_or("");
  location.endpoint = given.endpoint.value_or("");
  location.bucket = given.repository_bucket.value_or("");
  location.prefix = given.repository_prefix.value_or("");
  location.region = given.region.value_or("");
  location.access_key = given.access_key.value_or("");
  location.secret_key = given.secret_key.value_or("");
  location.session_token = given.session_token.value_or("");
  location.ca_text = given.ca_certificates.value_or("");
  wish.passphrase = given.passphrase.value_or("");
  const bool is_directory = location.directory.starts_with('/') && location.endpoint.empty();
  const bool is_bucket = location.directory.empty() && !location.endpoint.empty() && !location.bucket.empty();
  if (!is_directory && !is_bucket) {
    return Error(Errc::invalid, "give backup, or an absolute directory, or endpoint and repositoryBucket");
  }
  const std::string as_of = given.as_of ? given.as_of->text : "";
  location.as_of = parse_exact_date(as_of).value_or(0);
  if (!as_of.empty() && location.as_of == 0) return Error(Errc::invalid, fmt::format("'{}' is not a time of RFC 3339", as_of));
  if (!wish.bucket.empty() || !wish.tenant.empty() || !wish.prefix.empty() || !wish.to.empty()) {
    return Error(Errc::invalid, "a repository that no backup names is restored as a whole; attach it to restore a part");
  }
  return {};
}

Result<std::optional<WallMicros>> restore_time(const std::optional<doc::TimeText>& given) {
  const std::string at = given ? given->text : "";
  const std::optional<WallMicros> parsed = parse_exact_date(at);
  if (!at.empty() && !parsed) return Error(Errc::invalid, fmt::format("'{}' is not a time of RFC 3339", at));
  return parsed;
}

Result<restoring::Wish> restore_wish(const doc::BackupRestoreRequest& given) {
  restoring::Wish wish;
  wish.backup = given.backup.value_or("");
  wish.tenant = given.tenant.value_or("");
  wish.bucket = given.bucket.value_or("");
  wish.prefix = given.prefix.value_or("");
  wish.to = given.to.value_or("");
  wish.at_text = given.at_as_given.value_or("");
  if (given.key && given.key->empty()) return Error(Errc::invalid, "the key is empty");
  if (given.key && !wish.prefix.empty()) return Error(Errc::invalid, "give either key or prefix");
  wish.exact = given.key.has_value();
  if (given.key) wish.prefix = *given.key;
  wish.dry_run = given.dry_run == true;
  wish.rehearsal = given.rehearsal == true;
  if (wish.rehearsal && !wish.backup.empty()) return Error(Errc::invalid, "a rehearsal restores a whole repository");
  const bool in_place = given.in_place == true;
  TRY(wish.at, restore_time(given.at));
  wish.reader = given.reader.value_or("");
  if (!wish.reader.empty() && wish.to.empty()) return Error(Errc::invalid, "reader needs to");
  if (wish.backup.empty()) {
    TRY_OK(read_restore_location(given, wish));
    return wish;
  }
  if (given.as_of) return Error(Errc::invalid, "asOf needs an S3 location; or attach the repository with it");
  const bool is_tenant = wish.bucket.empty() && !wish.tenant.empty() && wish.prefix.empty() && wish.to.empty() && !in_place;
  if (!is_tenant && (wish.bucket.empty() || in_place != wish.to.empty())) {
    return Error(Errc::invalid, "give tenant alone, or bucket and either to or inPlace");
  }
  return wish;
}

// The response of the node that alone reaches the backup's repository. Absent if this node does.
task<Result<std::optional<boost::json::object>>> ask_node_of_backup(RestoreCall& call, std::string name) {
  const restoring::Services& services = call.restores.services();
  CO_TRY(const backup::Backup found, co_await services.backups.find(call.ctx, name));
  const std::uint32_t node = found.definition.node();
  if (node == 0 || node == services.self) co_return std::nullopt;
  AdminRequest request;
  request.method = "POST";
  request.path = call.sent.path;
  request.body = boost::json::serialize(call.body);
  CO_TRY(const AdminAnswer answer, co_await call.ask(call.ctx, NodeId{node}, std::move(request)));
  CO_TRY(boost::json::object body, answered_body(answer));
  co_return std::optional(std::move(body));
}

AdminResult browse_backup(RestoreCall& call, doc::BackupFolderRequest given) {
  CO_CHECK(check_body(operation_of(doc::kBrowseBackup), call.body));
  restoring::Wish wish;
  wish.backup = given.backup;
  wish.tenant = given.tenant.value_or("");
  wish.bucket = given.bucket;
  wish.prefix = given.prefix.value_or("");
  CO_TRY(wish.at, restore_time(given.at));
  if (!wish.prefix.empty() && !wish.prefix.ends_with('/')) co_return Error(Errc::invalid, "the prefix must end with a slash");
  CO_TRY(auto forwarded, co_await ask_node_of_backup(call, wish.backup));
  if (forwarded) co_return *std::move(forwarded);
  CO_TRY(const restoring::FolderPage page,
         co_await restoring::list_folder(call.restores.services(), call.ctx, std::move(wish), given.after.value_or("")));
  doc::BackupFolder out;
  out.disk = page.is_disk;
  out.damaged = page.is_damaged;
  if (page.has_more) out.next = page.entries.back().key;
  for (const restoring::ListedEntry& entry : page.entries) {
    doc::BackupEntry& item = out.items.emplace_back();
    item.key = entry.key;
    if (entry.key.ends_with('/')) continue;
    item.bytes = entry.bytes;
    item.modified = doc::Time{entry.modified_us};
  }
  co_return doc::write(out);
}

// An undeletion has a path of its own, so that the audit log shows it.
AdminResult start_restore(RestoreCall& call, doc::BackupRestoreRequest given) {
  // A mistyped dryRun or prefix must not be ignored.
  CO_CHECK(check_body(operation_of(doc::kStartRestore), call.body));
  CO_TRY(restoring::Wish wish, restore_wish(given));
  wish.undeletes = match_route(doc::kStartUndeletion.path, call.sent.path).has_value();
  if (!wish.backup.empty()) {
    CO_TRY(auto forwarded, co_await ask_node_of_backup(call, wish.backup));
    if (forwarded) co_return *std::move(forwarded);
  }
  CO_TRY(restoring::Plan plan, co_await call.restores.restore(std::move(wish), given.confirmed == true));
  if (plan.question.empty()) co_return doc::write(restore_document(plan.job));
  co_return doc::write(doc::RestoreQuestion{std::move(plan.question)});
}

task<Result<doc::Restore>> start_drill(RestoreCall& call, doc::DrillRequest given) {
  CO_TRY(const restoring::Job job, co_await call.restores.drill(std::move(given.backup)));
  co_return restore_document(job);
}

task<Result<doc::RestoreList>> list_restores(RestoreCall& call) {
  CO_TRY(const auto jobs, co_await call.restores.jobs().list(call.ctx));
  doc::RestoreList out;
  out.items.reserve(jobs.size());
  for (const restoring::Job& job : jobs) out.items.push_back(restore_document(job));
  co_return out;
}

task<Result<doc::Restore>> show_restore(RestoreCall& call) {
  CO_TRY(const std::uint64_t id, restoring::parse_job_name(call.names[0]));
  CO_TRY(const restoring::Job job, co_await call.restores.jobs().find(call.ctx, id));
  co_return restore_document(job);
}

task<Result<doc::Restore>> cancel_restore(RestoreCall& call) {
  CO_TRY(const std::uint64_t id, restoring::parse_job_name(call.names[0]));
  CO_TRY(const restoring::Job job, co_await call.restores.cancel(id));
  co_return restore_document(job);
}

task<Result<doc::Restore>> resume_rules(RestoreCall& call) {
  CO_TRY(const std::uint64_t id, restoring::parse_job_name(call.names[0]));
  CO_TRY(const restoring::Job job, co_await call.restores.turn_rules_on(id));
  co_return restore_document(job);
}

task<Result<doc::RestoreFindingList>> list_restore_findings(RestoreCall& call) {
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
  co_return out;
}

using RestoreRoute = RouteTo<RestoreCall>;

constexpr std::array kRestoreRoutes = {route_to<RestoreCall, list_restores>(doc::kListRestores),
                                       route_to<RestoreCall, start_restore>(doc::kStartRestore),
                                       route_to<RestoreCall, start_restore>(doc::kStartUndeletion),
                                       route_to<RestoreCall, start_drill>(doc::kStartDrill),
                                       route_to<RestoreCall, browse_backup>(doc::kBrowseBackup),
                                       route_to<RestoreCall, show_restore>(doc::kGetRestore),
                                       route_to<RestoreCall, list_restore_findings>(doc::kListRestoreFindings),
                                       route_to<RestoreCall, cancel_restore>(doc::kCancelRestore),
                                       route_to<RestoreCall, resume_rules>(doc::kResumeRules)};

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
                               fmt::format("the restore {} has left the rules of {} bucket{} off", name, job.progress().held(),
                                           job.progress().held() == 1 ? "" : "s"),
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
