// Restoring and erasing what was deleted from a disk. `call` was admitted by Disks::open(). References must outlive the tasks.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "gateway/files/files.h"

namespace gabion::gateway::files {

// The id of the deletion that has put the entry into the trash; empty if S3 or Swift did.
const std::string& deletion_of(const Entry& entry);

// Brings back the deleted file at `path`, or the folder with everything that was deleted with it, and returns it. Fails if any of
// that stays in the trash. `node` and `deletion` identify the item, which is then also found if its path has changed. With
// `deletion`, the rest of a folder that is partly back is restored. kNameTaken if something else has its name, except that a
// buried file (see buried.h) returns beside it.
task<Outcome<Entry>> restore(const Layer& layer, const Call& call, const std::string& path, std::optional<std::string> deletion,
                             std::string node = {});

// Erases the deleted file or folder at `path` for good, with its history and what was deleted with the folder. An
// empty path is the whole trash. Returns the number of files and earlier versions that were erased. `node` chooses one of the
// deleted files that had the path; empty: all of them.
task<Outcome<std::uint64_t>> purge(const Layer& layer, const Call& call, const std::string& path, std::string node = {});

}  // namespace gabion::gateway::files
