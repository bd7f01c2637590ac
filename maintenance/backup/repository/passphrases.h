// The unlock files of an opened repository. Each has the repository's key under one passphrase.
#pragma once

#include <map>
#include <set>
#include <string>

#include "maintenance/backup/repository/repository.h"

namespace gabion::repository {

using UnlockFiles = std::map<std::string, std::string>;  // contents by name

// Those that have a readable copy.
task<Result<UnlockFiles>> read_unlock_files(Repository repository);
// One new file, which is not stored yet. Runs scrypt.
task<Result<UnlockFiles>> make_unlock_file(Repository repository, std::string passphrase);
// Stores those of `wanted` that are missing, and then removes `retired`. denied: the target refuses to remove one.
task<Result<void>> set_unlock_files(Repository repository, UnlockFiles wanted, std::set<std::string> retired);

}  // namespace gabion::repository
