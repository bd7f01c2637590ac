// Makes the current objects of a live bucket those of the job's time, by new versions and delete markers. A key that was written
// after the job began is left alone. A dry run names the keys instead.
//
// Both passes continue after the tracker's key, and their arguments outlive the tasks. The deletions come first, as on a disk
// they free names. Before them, a disk's files and folders are moved back: see layout.h.
#pragma once

#include "maintenance/backup/restore/source.h"
#include "maintenance/backup/restore/tracker.h"

namespace gabion::backup::restore {

task<Result<void>> delete_later_objects(const Services& services, Tracker& tracker, const Source& source,
                                        const metadata::Bucket& target);
task<Result<void>> write_earlier_objects(const Services& services, Tracker& tracker, const Source& source,
                                         const metadata::Bucket& target);

}  // namespace gabion::backup::restore
