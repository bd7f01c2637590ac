// The drill restores a random sample of a backup's latest state into a hidden bucket, reads it back, and deletes it. Then it has
// the repository verified and compared with the cluster.
#pragma once

#include "maintenance/backup/restore/source.h"
#include "maintenance/backup/restore/tracker.h"

namespace gabion::backup::restore {

// Starts over when it is repeated. The arguments outlive the tasks.
task<Result<void>> drill(const Services& services, Tracker& tracker, const Source& source);
// Removes the hidden bucket, if there is one.
task<Result<void>> clean_up_drill(const Services& services, const Job& job);

}  // namespace gabion::backup::restore
