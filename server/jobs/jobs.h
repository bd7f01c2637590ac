// The jobs that move data to or from other servers. Each function makes one job's parts and thread, which the services own, and
// adds its services and its part of the admin API. Call them before the services start, in this order.
#pragma once

#include "gateway/s3/s3_handler.h"
#include "maintenance/backup/backups.h"
#include "maintenance/backup/restore/services.h"
#include "maintenance/remotes/remotes.h"
#include "server/storage/storage.h"

namespace gabion::serve {

// Also sets `options.replication`.
remotes::Remotes& add_replication(Storage& storage, Services& services, const gateway::objects::Layer& layer,
                                  gateway::s3::Options& options);
void add_import(Storage& storage, Services& services, remotes::Remotes& remotes, const gateway::objects::Layer& layer,
                const gateway::s3::Options& options);
// `blocking` serves the repositories of both.
backup::Backups& add_backup(Storage& storage, Services& services, remotes::Remotes& remotes, const Executor& blocking);
// `io`: a restore writes on the threads that clients' writes use.
backup::restore::Services restore_services(Storage& storage, remotes::Remotes& remotes, backup::Backups& backups,
                                           const Executor& blocking, std::vector<Executor> io);
void add_restore(Storage& storage, Services& services, remotes::Remotes& remotes, backup::Backups& backups,
                 const Executor& blocking, std::vector<Executor> io);
// It stops first, as the others may wait for a remote class. The executor must outlive the remotes, whose transports wake it.
void add_tiering(Storage& storage, Services& services, remotes::Remotes& remotes, const Executor& executor);

inline constexpr std::size_t kBackupThreads = 4;  // of `blocking`, and for each directory

}  // namespace gabion::serve
