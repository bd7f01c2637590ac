// Restoring and erasing what was deleted from a disk. `call` was admitted by Disks::open(). References must outlive the tasks.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "gateway/files/files.h"

namespace gabion::gateway::files {

// The id of the deletion that has put the entry into the trash; empty if S3 or Swift did.
const std::string& deletion_of(const Entry& entry);

// Brings back the deleted file at `path`, or the folder with everything that was deleted with it. `deletion` names that deletion,
// so that an interrupted restore can be finished; absent: the one that deleted `path`. Returns the restored file or folder.
// kNameTaken if something else has its name now. A buried file (see buried.h) is chosen by its `node`, or else by `deletion`.
task<Outcome<Entry>> restore(const Layer& layer, const Call& call, const std::string& path, std::optional<std::string> deletion,
                             std::string node = {});

// Erases the deleted file or folder at `path` for good, with its history and what was deleted with the folder. An
// empty path is the whole trash. Returns the number of files and earlier versions that were erased. `node` chooses one of the
// deleted files that had the path; empty: all of them.
task<Outcome<std::uint64_t>> purge(const Layer& layer, const Call& call, const std::string& path, std::string node = {});

}  // namespace gabion::gateway::files
