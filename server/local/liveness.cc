#include "server/local/liveness.h"

#include <algorithm>

#include "common/disk/shortage.h"

namespace gabion::serve {

const char* storage_failure(const LocalDrives& drives, const metadata::LocalMetadata* member) {
  // A node whose drives were all removed from the cluster has none, and may still serve as a gateway.
  if (!drives.all().empty() && drives.disks_up().empty()) return "all drives of this node are lost";
  if (member == nullptr) return nullptr;
  const metadata::MetadataStatus status = member->status();
  if (std::ranges::none_of(status.state, [](const auto& copy) { return copy.healthy; })) {
    return "no drive has a usable copy of the metadata state";
  }
  const auto is_metadata_up = [](const auto& drive) { return drive->open.identity.metadata && drive->up; };
  const bool has_log = std::ranges::any_of(status.log, [](const auto& replica) { return replica.healthy; });
  return has_log || std::ranges::any_of(drives.all(), is_metadata_up) ? nullptr : "all metadata drives of this node are lost";
}

const char* shortage_failure(const Config& config) {
  if (shortage_duration() < std::chrono::seconds(config.drive_timeout_seconds)) return nullptr;
  return "out of file descriptors or kernel memory for longer than background.drive_timeout";
}

}  // namespace gabion::serve
