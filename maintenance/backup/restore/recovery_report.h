// What a job records after its survey, before it changes anything. The arguments outlive the tasks.
#pragma once

#include "maintenance/backup/restore/source.h"
#include "maintenance/backup/restore/tracker.h"

namespace gabion::backup::restore {

// For a restore of accounts: names what does not come back, and the access that stays revoked.
void report_differences(Tracker& tracker, const Source& source);

// The restored data stays readable in the repositories of its former cluster, so destruction receipts must list them.
task<Result<void>> remember_repositories(const Services& services, const Job& job, const Source& source);

}  // namespace gabion::backup::restore
