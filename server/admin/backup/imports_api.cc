#include "server/admin/backup/imports_api.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "common/text.h"
#include "common/typed.h"
#include "maintenance/import/accounts_import.h"
#include "maintenance/import/imports.h"
#include "server/admin/backup/import_documents.h"
#include "server/admin/cluster_view.h"
#include "server/admin/operation.h"

namespace gabion::serve {
namespace {

constexpr std::uint64_t kFollowSecondsMax = 7 * 24 * 3600;

struct ImportCall : AdminCall {
  importer::Imports& imports;
  gateway::iam::Accounts& accounts;
  const ImportsApi::KeyExpiry& key_expiry;
};

// The source's names and messages need not be UTF-8.
std::vector<doc::ImportFinding> shown_findings(const importer::Findings& findings) {
  std::vector<doc::ImportFinding> out;
  out.reserve(static_cast<std::size_t>(findings.named_size()));
  for (const importer::Finding& it : findings.named()) {
    out.push_back({printable(it.bucket()), doc::text_if_set(printable(it.key())), doc::text_if_set(printable(it.version())),
                   printable(it.reason())});
  }
  return out;
}

doc::ImportPass shown_pass(const importer::Tally& tally) {
  doc::ImportPass out{tally.versions(), tally.bytes(), tally.findings().count(), shown_findings(tally.findings()), {}};
  if (tally.ended_us() != 0) out.ended = doc::Time{tally.ended_us()};
  return out;
}

doc::ImportState state_of_import(const importer::Import& import) {
  using State = doc::ImportState;
  const importer::Step step = import.order.step();
  if (import.is_busy())
    return step == importer::STEP_COPY ? State::copying : step == importer::STEP_VERIFY ? State::verifying : State::finishing;
  if (import.is_finished()) return State::finished;
  return import.has_work() ? State::following : State::copied;
}

doc::Import shown_import(const importer::Import& import) {
  const importer::Order& order = import.order;
  const importer::Progress& progress = import.progress;
  doc::Import out;
  out.remote = order.remote();
  out.tenant = order.tenant();
  out.buckets.assign(order.buckets().begin(), order.buckets().end());
  out.state = state_of_import(import);
  out.busy = import.is_busy();
  out.started = {order.started_us()};
  out.follow_seconds = order.follow_seconds();
  out.passes = progress.passes();
  out.copied_versions = progress.copied_versions();
  out.copied_bytes = progress.copied_bytes();
  out.updated_versions = progress.updated_versions();
  out.removed_versions = progress.removed_versions();
  if (progress.has_last_copy()) out.last_copy = shown_pass(progress.last_copy());
  if (progress.has_verification()) out.verification = shown_pass(progress.verification());
  if (progress.from_minio()) {
    out.warning =
        "MinIO does not list a key such as p/q while it has the key p. If your applications write such keys, they were neither "
        "copied nor verified: copy them by name before you retire the source. Applications may also need MinIO's defaults, which "
        "`gabion server` has: s3.leading_slash, s3.object_acls, s3.cors_origins, s3.any_region and s3.policy_rules.";
  }
  out.note_count = progress.notes().count();
  out.notes = shown_findings(progress.notes());
  if (!order.accounts_note().empty()) {
    out.notes.push_back({"(accounts)", {}, {}, printable(order.accounts_note())});
    ++out.note_count;
  }
  if (progress.serial() != order.serial()) return out;
  out.bucket = doc::text_if_set(printable(progress.bucket()));
  if (out.bucket) out.pass = shown_pass(progress.pass());
  out.error = doc::text_if_set(printable(progress.error()));
  if (out.error) out.failing_since = doc::Time{progress.failing_since_us()};
  return out;
}

ServiceJobView import_job_view(const doc::Import& import) {
  ServiceJobView job{
      "import", import.remote, import.error ? "waiting" : doc::word_of(import.state),
      import.error.value_or(fmt::format("{} versions copied to the tenant {}", import.copied_versions, import.tenant)),
      "gabion admin import status " + import.remote};
  job.started = import.started.micros;
  for (const auto& pass : {import.last_copy, import.verification, import.pass}) {
    if (pass) job.failed = std::max(job.failed, pass->finding_count);
  }
  return job;
}

task<Result<doc::ImportList>> list_imports(ImportCall& call) {
  CO_TRY(const auto imports, co_await call.imports.list(call.ctx));
  doc::ImportList out;
  out.items.reserve(imports.size());
  for (const importer::Import& import : imports) out.items.push_back(shown_import(import));
  co_return out;
}

task<Result<doc::Import>> get_import(ImportCall& call) {
  CO_TRY(const auto import, co_await call.imports.find(call.ctx, call.name));
  co_return shown_import(import);
}

task<Result<doc::Import>> start_import(ImportCall& call, doc::ImportRequest given) {
  importer::Order order;
  order.set_remote(given.remote);
  order.set_tenant(given.tenant);
  const std::uint64_t seconds = given.follow_seconds.value_or(0);
  if (order.remote().empty() || order.tenant().empty()) co_return Error(Errc::invalid, "an import needs a remote and a tenant");
  if (seconds > kFollowSecondsMax) co_return Error(Errc::invalid, "the time between passes is at most 7 days");
  if (given.buckets) order.mutable_buckets()->Assign(given.buckets->begin(), given.buckets->end());
  order.set_follow_seconds(static_cast<std::uint32_t>(seconds));
  CO_TRY(const auto import, co_await call.imports.begin(call.ctx, std::move(order)));
  co_return shown_import(import);
}

task<Result<doc::Import>> order_import_step(ImportCall& call, importer::Step step, doc::ImportVerifyRequest given) {
  importer::Order order;
  order.set_remote(call.name);
  order.set_step(step);
  order.set_reads_content(given.read == true);
  order.set_skips_attributes(given.skip_attributes == true);
  CO_TRY(const auto import, co_await call.imports.order_step(call.ctx, std::move(order)));
  co_return shown_import(import);
}

task<Result<doc::Import>> verify_import(ImportCall& call, doc::ImportVerifyRequest given) {
  return order_import_step(call, importer::STEP_VERIFY, given);
}
task<Result<doc::Import>> finish_import(ImportCall& call, doc::ImportFinishRequest given) {
  return order_import_step(call, importer::STEP_FINISH, {false, given.skip_attributes});
}

task<Result<doc::Import>> cancel_import(ImportCall& call) {
  CO_TRY(const auto import, co_await call.imports.cancel(call.ctx, call.name));
  doc::Import out = shown_import(import);
  out.state = doc::ImportState::cancelled;
  out.busy = false;
  co_return out;
}

task<Result<doc::SourceKey>> get_source_key(ImportCall& call) {
  CO_CHECK(co_await call.imports.find(call.ctx, call.name));
  CO_TRY(const WallMicros expires, co_await call.key_expiry(call.ctx, call.name, call.names[1]));
  doc::SourceKey out{call.names[1], {}};
  if (expires != 0) out.expires = doc::Time{expires};
  co_return out;
}

task<Result<doc::ImportedAccount>> import_account(ImportCall& call, doc::ImportedAccountRequest given) {
  namespace iam = gateway::iam;
  doc::ImportedAccount out{given.tenant, given.type, given.name, {}};
  if (out.type == "note") {
    CO_CHECK(co_await call.imports.note_accounts(call.ctx, out.name, given.description.value_or("")));
    co_return out;
  }
  importer::ImportedAccount account;
  account.type = given.type;
  account.name = given.name;
  account.document = given.document.value_or("");
  if (given.policies) account.policies = *given.policies;
  if (given.groups) account.groups = *given.groups;
  account.disabled = given.disabled == true;
  account.user = given.user.value_or("");
  account.secret = given.secret_key.value_or("");
  account.description = given.description.value_or("");
  const iam::Actor actor(iam::root_of(std::string(iam::kDefaultTenant)), out.tenant);
  CO_TRY(const std::string note,
         co_await importer::import_account(call.accounts, call.imports.records(), call.ctx, actor, std::move(account)));
  out.note = doc::text_if_set(note);
  co_return out;
}

constexpr std::array kImportRoutes = {
    route_to<ImportCall, list_imports>(doc::kListImports),    route_to<ImportCall, start_import>(doc::kStartImport),
    route_to<ImportCall, get_import>(doc::kGetImport),        route_to<ImportCall, verify_import>(doc::kVerifyImport),
    route_to<ImportCall, finish_import>(doc::kFinishImport),  route_to<ImportCall, cancel_import>(doc::kCancelImport),
    route_to<ImportCall, get_source_key>(doc::kGetSourceKey), route_to<ImportCall, import_account>(doc::kImportAccount)};

}  // namespace

AdminRoutes ImportsApi::routes() { return routes_with(kImportRoutes, {.is_strict = true}, imports_, accounts_, key_expiry_); }

task<Result<void>> ImportsApi::report(Context ctx, ClusterView& view) {
  CO_TRY(const auto imports, co_await imports_.list(ctx));
  for (const importer::Import& import : imports) {
    const doc::Import shown = shown_import(import);
    view.service_jobs.push_back(import_job_view(shown));
    if (!shown.error) continue;
    view.reported.push_back(
        {Health::warn, "IMPORT_WAITING",
         fmt::format("the import from {} waits since {}: {}", shown.remote, iso_date(shown.failing_since->micros), *shown.error),
         fmt::format("it retries by itself; to give up, run: gabion admin import cancel {}", shown.remote)});
  }
  co_return Result<void>();
}

}  // namespace gabion::serve
