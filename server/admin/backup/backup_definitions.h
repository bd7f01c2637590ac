// The operations of the admin API that add, change and remove backups.
#pragma once

#include "server/admin/backup/backup_call.h"

namespace gabion::serve {

task<Result<boost::json::object>> add_backup(BackupCall& call);
task<Result<boost::json::object>> set_backup(BackupCall& call);
task<Result<boost::json::object>> set_backup_passphrase(BackupCall& call);
// Fails unless this node can open the repository.
task<Result<boost::json::object>> reach_backup(BackupCall& call);
task<Result<boost::json::object>> remove_backup(BackupCall& call);

}  // namespace gabion::serve
