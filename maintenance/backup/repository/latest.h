// The file `latest` names the newest commits of the parts that were written last. Without it, a copy of the repository that lacks
// a part's newest head would look like one in which that part had not changed. It is only a hint, and may be absent or behind.
#pragma once

#include <map>
#include <string>

#include "maintenance/backup/repository/repository.h"

namespace gabion::repository {

using Commits = std::map<std::string, std::string>;  // SavedBucket.commit, by SavedBucket.id

task<Result<void>> write_latest(Repository repository, Commits commits);
// What is wrong with each part that lacks the commit that the file names, by id.
task<Result<std::map<std::string, std::string>>> find_lost_commits(Repository repository);

}  // namespace gabion::repository
