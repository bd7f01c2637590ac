// One run of a job on this node, from the progress that it has to its end.
#pragma once

#include "maintenance/backup/restore/tracker.h"

namespace gabion::backup::restore {

// Returns when the job has ended and that is saved, or when the tracker is stopped. It waits for errors that may pass. The
// arguments outlive the task.
task<void> run_job(const Services& services, Jobs& jobs, Tracker& tracker);

// The creation time of the bucket that the job makes for `saved`, by which the job recognizes it.
WallMicros creation_time(const Job& job, const metadata::Bucket& saved);

}  // namespace gabion::backup::restore
