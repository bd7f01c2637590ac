// What takes the space of a disk, and erasing old versions. `call` was admitted by Disks::open(). References must outlive the
// tasks.
#pragma once

#include <cstdint>
#include <string>

#include "gateway/files/files.h"

namespace gabion::gateway::files {

struct Amount {
  std::uint64_t bytes = 0;
  std::uint64_t count = 0;
};

struct SpaceUse {
  Amount files;
  Amount versions;  // the earlier ones of files that exist
  Amount trash;     // all versions of deleted files
};

// Reads all versions at or below `top`.
task<Outcome<SpaceUse>> measure_space(const Layer& layer, const Call& call, const Entry& top);

// Erases the earlier versions of the files at or below `path`, which may be the root. The trash stays. Returns their number.
task<Outcome<std::uint64_t>> purge_versions(const Layer& layer, const Call& call, const std::string& path);

}  // namespace gabion::gateway::files
