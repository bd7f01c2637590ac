#include "maintenance/backup/restore/recovery_report.h"

#include <utility>

#include "maintenance/backup/backups.h"
#include "maintenance/backup/restore/omissions.h"
#include "maintenance/backup/restore/revocations.h"

namespace gabion::backup::restore {

void report_differences(Tracker& tracker, const Source& source) {
  Yield yield;
  const auto report = [&yield](Finding::Kind kind, std::vector<std::string> sentences) {
    for (std::string& sentence : sentences) yield.report(kind, "", "").set_reason(std::move(sentence));
  };
  report(Finding::PLAN_REVIVED, describe_revocations(source.then, source.newest));
  if (!yield.findings.empty()) {
    tracker.note(
        "the access listed as 'revived' was revoked or changed after that time, and is valid again as it was. Review it "
        "before you let clients in");
  }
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
