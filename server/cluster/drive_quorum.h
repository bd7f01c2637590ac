// Which of a single node's drives may start without the others, and which must know that they were left behind before the node
// stores objects. Any two such sets have a drive in common. See docs/design/sick-drives.md. Pure.
#pragma once

#include <algorithm>
#include <functional>
#include <vector>

#include "common/ids.h"

namespace gabion::serve {

struct DriveQuorum {
  using Subset = std::function<bool(const DriveId&)>;

  bool may_start(const Subset& present) const { return suffices(present, either_half_serves() || present(drives.front())); }
  bool may_store(const Subset& told) const { return suffices(told, !either_half_serves() && told(drives.front())); }

  std::vector<DriveId> drives;  // the first one decides between two halves
  unsigned parity = 0;

 private:
  bool either_half_serves() const { return drives.size() / 2 <= parity; }
  bool suffices(const Subset& subset, bool half_does) const {
    const auto twice = 2 * static_cast<std::size_t>(std::ranges::count_if(drives, subset));
    return twice > drives.size() || (twice == drives.size() && half_does);
  }
};

}  // namespace gabion::serve
