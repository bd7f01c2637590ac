// A claim is the file in which the latest worker of a backup has named itself. A clone of the cluster has the same backup with
// the same key, so the claim is how the two learn of each other. Readers of the repository ignore it.
#pragma once

#include <string>

#include "common/async.h"
#include "maintenance/backup/backup.pb.h"
#include "maintenance/backup/repository/target.h"

namespace gabion::backup {

// All zero if the file is missing or damaged. The target outlives the tasks.
task<Result<Claim>> read_claim(repository::Target& target, std::string backup_id);
task<Result<void>> write_claim(repository::Target& target, std::string backup_id, Claim claim);

}  // namespace gabion::backup
