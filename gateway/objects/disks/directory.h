// Finds the disks and shares that a caller may list. References must outlive the tasks.
#pragma once

#include <vector>

#include "gateway/objects/rules/backend.h"

namespace gabion::gateway::objects {

struct TenantDisks {
  std::vector<KnownBucket> visible;
  bool has_home = false;        // also one that the caller may not list
  bool may_lack_share = false;  // one was not found in a disk that is being restored
};

// Admits the call, and gives a user a home disk if it has none and may have one.
task<Outcome<TenantDisks>> find_disks_with_home(const Backend& backend, Call& call);
// One for each of TenantDisks::visible.
std::vector<VisibleDisk> describe_disks(const Backend& backend, const Call& call, const TenantDisks& disks);

}  // namespace gabion::gateway::objects
