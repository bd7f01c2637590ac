// The multipart uploads of a disk that are not completed. Their parts count toward quotas. `call` was admitted by Disks::open().
// References must outlive the task.
#pragma once

#include <cstdint>
#include <vector>

#include "gateway/files/files.h"

namespace gabion::gateway::files {

struct UnfinishedUpload {
  UnfinishedUpload() = default;

  metadata::Upload upload;
  std::uint64_t bytes = 0;
  WallMicros last_active = 0;  // when it began, or got its latest part
};

// Those at or below `top`, the largest first. Uploads that the caller may not list are left out.
task<Outcome<std::vector<UnfinishedUpload>>> find_unfinished(const Layer& layer, const Call& call, const Entry& top);

}  // namespace gabion::gateway::files
