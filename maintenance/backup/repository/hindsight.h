// Looks up what a repository knows of an object at other times than the one that is restored.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "maintenance/backup/repository/repository.h"

namespace gabion::repository {

// Where an object is stored. The rows of a disk also know their file by its node.
struct Whereabouts {
  std::set<std::string> stored_keys, nodes;
};

// Of the object that had `key` at the last point up to `before`.
task<Result<Whereabouts>> locate(Repository repository, SavedBucket bucket, std::string key, WallMicros before);

// Calls `visit` with each row of a flat bucket under `prefix`, and whether it was stored after `at`. The order is by key, then
// by version, then by time. Removals and damaged parts are skipped. An error of `visit` ends the walk.
using VisitRow = std::function<Result<void>(const Row& row, bool is_later)>;
task<Result<void>> visit_rows(Repository repository, std::string bucket_id, std::string prefix, WallMicros at, VisitRow visit);

}  // namespace gabion::repository
