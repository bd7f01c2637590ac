// SliceSize says how many bytes a drive that tenants share writes and syncs at once. A device does not interrupt that, and any
// sync waits for all that was written before it, so this is how long everybody else may wait, the metadata's log included.
//
// The drive teaches it: what takes half a millisecond, or three times as long as syncing next to nothing, whichever is more.
// So a disk that seeks spends a third of its time on that, not all. One thread.
#pragma once

#include <algorithm>
#include <deque>

#include "common/clock.h"

namespace gabion::chunkserver {

class SliceSize {
 public:
  SliceSize(std::size_t least, std::size_t most) : least_(least), most_(std::max(least, most)) {}

  std::size_t bytes() const { return bytes_; }
  // Of the next slice: all that is `left`, or a multiple of kAppendAlignment. Now and then next to nothing, to time a bare sync.
  std::size_t next(std::size_t left) const;
  // So many were written and synced.
  void took(std::size_t bytes, Duration time);

 private:
  const std::size_t least_, most_;
  std::size_t bytes_ = least_;
  // Of several times the shortest counts: the others have waited for somebody.
  std::deque<Duration> bare_;
  Duration shortest_ = Duration::max();  // of the last `slices_`, had they been whole
  std::size_t slices_ = 0;
};

}  // namespace gabion::chunkserver
