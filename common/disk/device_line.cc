#include "common/disk/device_line.h"

namespace gabion {

DeviceLine::Place::Place(DeviceLine& line, Kind kind) : line_(line) {
  std::unique_lock lock(line_.mutex_);
  if (kind == Kind::urgent || line_.places_.empty()) {
    line_.places_.push_front(this);
    return;
  }
  line_.places_.push_back(this);
  call_.wait_for(lock, line_.patience_, [this] { return called_; });
}

// The call stands when another sync begins before the thread has woken, or a busy log would let nobody write.
DeviceLine::Place::~Place() {
  const std::lock_guard lock(line_.mutex_);
  line_.places_.remove(this);
  if (line_.places_.empty()) return;
  line_.places_.front()->called_ = true;
  line_.places_.front()->call_.notify_one();
}

}  // namespace gabion
