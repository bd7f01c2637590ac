// The operations of the admin API that add, change and remove backups.
#pragma once

#include "server/admin/backup/backup_call.h"

namespace gabion::serve {

AdminResult add_backup(BackupCall& call, doc::BackupRequest given);
AdminResult set_backup(BackupCall& call, doc::BackupChange given);
AdminResult set_backup_passphrase(BackupCall& call, doc::BackupPassphrase given);
// Fails unless this node can open the repository.
task<Result<doc::Backup>> reach_backup(BackupCall& call);
task<Result<doc::Backup>> remove_backup(BackupCall& call);

}  // namespace gabion::serve
