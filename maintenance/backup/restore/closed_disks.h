// Keeps a disk closed while a restore writes to it, and records the restore point for a disk's clients and a bucket's replicas.
// Every step can be repeated. The arguments outlive the tasks.
#pragma once

#include "maintenance/backup/restore/source.h"
#include "maintenance/backup/restore/tracker.h"

namespace gabion::backup::restore {

// The saved bucket with the document that names its predecessor, and makes a disk begin closed.
task<Result<metadata::Bucket>> as_closed(const Services& services, const Job& job, const Snapshot& then,
                                         const SourceBucket& bucket);
// For a restore in place, or one that continues after it had ended.
task<Result<void>> close_disk(const Services& services, Jobs& jobs, Tracker& tracker, metadata::BucketId target);
// For a restore in place.
task<Result<void>> record_undone_span(const Services& services, Tracker& tracker, const Source& source,
                                      metadata::BucketId target);
// Opens a disk that the job has created, after its last version is loaded. One that lacks files stays closed, since computers
// would fill the gaps with whatever versions they have.
task<Result<void>> open_loaded_disk(const Services& services, Tracker& tracker, const Source& source, const SourceBucket& bucket,
                                    metadata::BucketId target);
// Opens the disks that are closed by the job `ending`, or by one that does not run. Those that lack files wait until the job is
// repeated or its loss is acknowledged.
task<Result<void>> open_remaining_disks(const Services& services, Jobs& jobs, const Job* ending = nullptr);

}  // namespace gabion::backup::restore
