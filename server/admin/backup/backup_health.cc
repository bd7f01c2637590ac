#include "server/admin/backup/backup_health.h"

#include <fmt/format.h>

#include "common/span_text.h"
#include "maintenance/backup/condition.h"

namespace gabion::serve {
namespace {

constexpr std::uint64_t kBackupLagMax = 900;        // seconds beyond the interval
constexpr std::uint64_t kDrillAgeMax = 15 * 86400;  // two weekly drills are missing
constexpr std::uint64_t kEjectedMax = 86400, kFailingMax = 2 * 86400;
constexpr std::uint64_t kGapShown = 7 * 86400;

ServiceJobView backup_job_view(const backup::Backup& backup, std::uint64_t lag) {
  const backup::Status& status = backup.status;
  const std::string& name = backup.definition.name();
  ServiceJobView job{"backup", name, std::string(backup::state_of(backup)), status.error(), "gabion admin backup status " + name};
  job.started = backup.definition.created_us();
  job.failed = status.unreadable_count();
  if (!job.detail.empty() || backup.definition.removed_us() != 0) return job;
  for (const std::string& error :
       {status.verify().error(), status.prune().error(), status.lock().error(), backup.drill.error()}) {
    if (job.detail.empty()) job.detail = error;
  }
  if (!job.detail.empty()) job.state = "check-failed";
  if (job.detail.empty()) job.detail = span_text(lag) + " behind";
  return job;
}

}  // namespace

void report_backup(const backup::Backup& backup, Duration interval, WallMicros now, ClusterView& view) {
  const std::string& name = backup.definition.name();
  const backup::Status& status = backup.status;
  const std::uint64_t lag = backup::lag_seconds(backup, now);
  view.backups.push_back(
      {name, std::string(backup::state_of(backup)), status.protected_until_us(), lag, backup.drill.last_good_us()});
  view.service_jobs.push_back(backup_job_view(backup, lag));
  if (backup.definition.removed_us() != 0) return;
  const auto warn = [&](HealthCode code, const std::string& message, std::string_view verb, WallMicros failing_since = 0) {
    const Health level =
        failing_since != 0 && backup::seconds_since(failing_since, now) > kFailingMax ? Health::error : Health::warn;
    view.reported.push_back({level, code, fmt::format("backup {} {}", name, message),
                             fmt::format("gabion admin backup {} {}", verb, name), "backup " + name});
  };
  const auto age = [now](WallMicros time) { return span_text(backup::seconds_since(time, now)); };
  const std::uint64_t tolerated = kBackupLagMax + static_cast<std::uint64_t>(interval / std::chrono::seconds(1));
  // The first pass to a drive may take days. It is only late if its worker has fallen silent.
  const bool is_first_pass = (status.protected_until_us() == 0 || status.returned_us() != 0) && status.reported_us() != 0;
  if (!status.error().empty()) {
    warn("BACKUP_FAILING",
         fmt::format("has waited on {} for {}: {}", to_string(NodeId{status.node()}), age(status.failing_since_us()),
                     status.error()),
         "status", status.failing_since_us());
  } else if (status.ejected_us() != 0) {
    if (backup::seconds_since(status.ejected_us(), now) > kEjectedMax) {
      warn("BACKUP_FAILING", fmt::format("was ejected {} ago, and no drive has come back", age(status.ejected_us())), "now",
           status.ejected_us());
    }
  } else if ((is_first_pass ? backup::seconds_since(status.reported_us(), now) : lag) > tolerated) {
    warn("BACKUP_LAGGING", fmt::format("is {} behind", span_text(lag)), "status", status.reported_us());
  }
  if (status.unreadable_count() != 0) {
    warn("BACKUP_INCOMPLETE", fmt::format("lacks versions that the cluster cannot read: {}", status.unreadable_count()),
         "status");
  }
  if (status.gap_us() != 0 && backup::seconds_since(status.gap_us(), now) < kGapShown) {
    warn("BACKUP_GAP", fmt::format("missed changes or contents {} ago; some times cannot be restored", age(status.gap_us())),
         "points");
  }
  if (!status.verify().error().empty()) warn("BACKUP_CHECK_FAILED", "failed to verify: " + status.verify().error(), "verify");
  if (!status.prune().error().empty()) warn("BACKUP_CHECK_FAILED", "failed to prune: " + status.prune().error(), "prune");
  const std::uint64_t lock_seconds = backup.definition.lock_seconds();
  if (!status.lock().error().empty()) {
    warn("BACKUP_CHECK_FAILED", "failed to extend its locks: " + status.lock().error(), "status");
  } else if (status.locked_until_us() != 0 && backup::seconds_since(now, status.locked_until_us()) < lock_seconds) {
    warn("BACKUP_CHECK_FAILED", fmt::format("has not yet locked all its files for {}", span_text(lock_seconds)), "status");
  }
  const std::uint64_t untested = backup::drill_age_seconds(backup, now);
  if (!backup.drill.error().empty()) {
    warn("BACKUP_DRILL_FAILED", "failed its drill: " + backup.drill.error(), "drill");
  } else if (untested > kDrillAgeMax) {
    warn("BACKUP_UNTESTED", fmt::format("has had no good drill for {}", span_text(untested)), "drill");
  }
}

}  // namespace gabion::serve
