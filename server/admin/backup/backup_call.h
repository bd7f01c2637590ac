// One request to the admin API about a backup, and how a backup is shown.
#pragma once

#include <optional>
#include <string>

#include "maintenance/backup/backups.h"
#include "server/admin/backup/backup_documents.h"
#include "server/admin/backup/backups_api.h"

namespace gabion::serve {

struct BackupCall : AdminCall {
  const BackupsApi::Needs& needs;

  task<Result<boost::json::object>> send_to(NodeId node);
  // The named backup. denied: it is only attached.
  task<Result<backup::Backup>> own();
  task<Result<backup::Definition>> change(backup::Backups::Edit edit);
};

std::optional<doc::BackupOutcome> outcome_json(const backup::Outcome& outcome);
// Without its purges.
doc::Backup backup_json(const backup::Backup& backup, WallMicros now);

}  // namespace gabion::serve
