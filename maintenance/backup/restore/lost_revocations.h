// Revokes again what was revoked in a period that the cluster has lost by a rollback. It can be repeated.
#pragma once

#include <string>

#include "maintenance/backup/backup.pb.h"
#include "maintenance/backup/restore/services.h"

namespace gabion::backup::restore {

// `first` and `last` are the backup's configuration snapshots from the start and the end of that period. Only what differs
// between them is touched, so the cluster keeps what it was given since. It never gains a grant. `services` outlives the task.
// Keys, users and links that were created between the two times may be missing from `first`. They end unless they work in `last`.
task<Result<void>> repeat_revocations(const Services& services, Definition definition, std::string first, std::string last,
                                      WallMicros created_after, WallMicros created_before);

}  // namespace gabion::backup::restore
