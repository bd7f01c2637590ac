// Extends the Object Lock of the files that a repository still needs. The target locks new files itself.
#pragma once

#include <set>
#include <string>

#include "maintenance/backup/repository/care.h"

namespace gabion::repository {

// Locks them until at least `until`, except the unlock files named in `retired`. Gives their number.
task<Result<std::uint64_t>> extend_locks(Repository repository, WallMicros until, std::set<std::string> retired, Pace pace);

}  // namespace gabion::repository
