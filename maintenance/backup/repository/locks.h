// Extends the Object Lock of the files that a repository still needs. The target locks new files itself.
#pragma once

#include <set>
#include <string>

#include "maintenance/backup/repository/care.h"

namespace gabion::repository {

// Locks them until at least `until`, except the unlock files named in `retired`. Gives their number.
task<Result<std::uint64_t>> extend_locks(Repository repository, WallMicros until, std::set<std::string> retired, Pace pace);
// The `until` of the last extend_locks() that this copy of the repository has seen, to the second.
task<Result<WallMicros>> locks_last_until(Repository repository);

}  // namespace gabion::repository
