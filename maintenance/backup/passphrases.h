// A backup's definition has the unlock files that its repository is to have. So a new passphrase reaches every copy that the
// backup writes to, such as disks in rotation, and lost files come back. A file that the definition does not name is left alone.
#pragma once

#include <set>
#include <string>

#include "maintenance/backup/backups.h"
#include "maintenance/backup/repository/passphrases.h"

namespace gabion::backup {

void remember_unlock_files(const repository::Repository& repository, const repository::UnlockFiles& files,
                           Definition& definition);
std::set<std::string> retired_unlock_files(const Definition& definition);
// denied: the target refuses to remove a retired one.
task<Result<void>> apply_unlock_files(repository::Repository repository, Definition definition);

enum class OldPassphrases { keep, retire };
// `backups` outlives the task.
task<Result<Definition>> set_passphrase(Context ctx, Backups& backups, Definition definition, std::string passphrase,
                                        OldPassphrases old);

}  // namespace gabion::backup
