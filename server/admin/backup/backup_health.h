// Backups in `cluster status`. Pure.
#pragma once

#include "maintenance/backup/backups.h"
#include "server/admin/cluster_view.h"

namespace gabion::serve {

// Adds the backup's summary and its problems. `interval` is the time between two flushes.
void report_backup(const backup::Backup& backup, Duration interval, WallMicros now, ClusterView& view);

}  // namespace gabion::serve
