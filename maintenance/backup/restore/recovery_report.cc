#include "maintenance/backup/restore/recovery_report.h"

#include <algorithm>
#include <utility>

#include "maintenance/backup/backups.h"
#include "maintenance/backup/restore/omissions.h"

namespace gabion::backup::restore {
namespace {

// These are settings for reaching other servers. They come back as they were, because an intruder may have redirected them.
std::vector<std::string> describe_revived(const Snapshot& then, const Snapshot& newest) {
  std::vector<std::string> out;
  for (const SavedRemote& remote : then.remotes()) {
    const auto is_same = [&remote](const SavedRemote& later) {
      return later.name() == remote.name() && later.tenant() == remote.tenant() && later.url() == remote.url() &&
             later.access_key() == remote.access_key();
    };
    if (std::ranges::none_of(newest.remotes(), is_same))
      out.push_back("the remote " + remote.name() + ": changed or removed later");
  }
  if (!then.alarms().empty() && then.alarms() != newest.alarms()) {
    out.emplace_back("the settings of alarms: changed or removed later. Check them with `gabion admin alarm test`");
  }
  return out;
}

}  // namespace

void report_differences(Tracker& tracker, const Source& source) {
  Yield yield;
  const auto report = [&yield](Finding::Kind kind, std::vector<std::string> sentences) {
    for (std::string& sentence : sentences) yield.report(kind, "", "").set_reason(std::move(sentence));
  };
  report(Finding::PLAN_REVOKED, source.revoked);
  if (!source.revoked.empty()) {
    tracker.note("the access listed as 'revoked' was taken away after that time, and stays so. Undo only what an intruder did");
  }
  report(Finding::PLAN_REVIVED, describe_revived(source.then, source.newest));
  report(Finding::PLAN_OMITTED, describe_omissions(source.then, source.newest));
  if (tracker.job().tenant().empty()) {
    if (!source.is_own) report(Finding::PLAN_OMITTED, describe_tier_folders(source.newest));
    tracker.note(
        "never restored: root credentials, node settings, backup definitions, imports, edge caches, sessions, invitations, "
        "reset links, recovery codes, unfinished uploads, change feeds, receipts and the audit log");
  }
  tracker.count(std::move(yield));
}

task<Result<void>> remember_repositories(const Services& services, const Job& job, const Source& source) {
  if (source.is_own) co_return Result<void>();
  Definition read;
  if (job.backup().empty()) {
    read.set_name(job_name(job.id()));
    read.set_repository(job.location().repository_id());
    read.set_directory(location_text(job.location()));
  } else {
    CO_TRY(const Backup attached, co_await services.backups.find(services.soon(), job.backup()));
    read = for_receipts(attached.definition);
  }
  CO_CHECK(co_await services.backups.remember_foreign(services.soon(), std::move(read)));
  for (const std::string& saved : source.newest.repositories()) {
    Definition other;
    if (other.ParseFromString(saved)) CO_CHECK(co_await services.backups.remember_foreign(services.soon(), std::move(other)));
  }
  co_return Result<void>();
}

}  // namespace gabion::backup::restore
