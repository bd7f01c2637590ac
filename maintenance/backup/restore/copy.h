// Loads the versions of a bucket into one that the job has created, as they were: with their ids, times and order.
#pragma once

#include "maintenance/backup/restore/source.h"
#include "maintenance/backup/restore/tracker.h"

namespace gabion::backup::restore {

// Continues after the tracker's key. The arguments outlive the task.
task<Result<void>> copy_versions(const Services& services, Tracker& tracker, const Source& source, const SourceBucket& bucket,
                                 metadata::Bucket target);

}  // namespace gabion::backup::restore
