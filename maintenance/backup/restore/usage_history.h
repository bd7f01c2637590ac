// Gives a recovered cluster the usage history of the lost one: see docs/design/restore.md.
#pragma once

#include "maintenance/backup/restore/source.h"
#include "maintenance/backup/restore/tracker.h"

namespace gabion::backup::restore {

// Before the accounts are back, with which a billing system could ask for a bill.
task<Result<void>> announce_usage(const Services& services);

// Continues from the tracker's progress, and can be repeated. The arguments outlive the task.
task<Result<void>> restore_usage(const Services& services, Tracker& tracker, const Source& source);

}  // namespace gabion::backup::restore
